package sidecar

import (
	"math/bits"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// s3Keys are the mapping's names for condition keys, zero for a key that no request
// gives rise to.
var s3Keys = func() (table [policy.Keys]s3.Key) {
	for k := s3.Key(1); int(k) < s3.NumKeys; k++ {
		if key, ok := policy.KeyOf(k.Name()); ok {
			table[key] = k
		}
	}
	return table
}()

// asked are the mapping's actions as the policy engine has them: the same text, so that it
// compares in no time, and the place.
var asked = func() (table [s3.NumActions]struct {
	name  string
	place uint8
}) {
	for a := range table {
		name := s3.Action(a).Name()
		table[a].name, table[a].place = ownText(name), authz.PlaceOf(name)
	}
	return table
}()

// ownText is an action as a text that stays: the policy engine's if it knows the action.
func ownText(action string) string {
	if known := policy.S3Actions[authz.PlaceOf(action)].Name; known == action {
		return known
	}
	return strings.Clone(action)
}

// tagFamilies are those that a request can carry, by the mapping's names for them.
var tagFamilies = [policy.TagFamilies]s3.Key{
	policy.S3RequestObjectTag:  s3.KeyRequestObjectTag,
	policy.S3ExistingObjectTag: s3.KeyExistingObjectTag,
	policy.RequestTag:          s3.KeyRequestTag,
}

// unknowns are the facts that stand for a key of the mapping whose value only the S3
// server or a body has.
var unknowns = [s3.NumKeys]authz.Facts{
	s3.KeyExistingObjectTag:    authz.ExistingObjectTags,
	s3.KeyBucketTag:            authz.BucketTags,
	s3.KeyResourceTag:          authz.BucketTags,
	s3.KeyRequestObjectTag:     authz.RequestObjectTags,
	s3.KeyRequestObjectTagKeys: authz.RequestObjectTags,
	s3.KeyRequestTag:           authz.RequestTags,
	s3.KeyTagKeys:              authz.RequestTags,
	s3.KeyLockMode:             authz.ObjectLock,
	s3.KeyLockRetainUntil:      authz.ObjectLock,
	s3.KeyLockRemainingDays:    authz.ObjectLock,
	s3.KeyLockLegalHold:        authz.ObjectLock,
	s3.KeyLockEventHold:        authz.ObjectLock,
	s3.KeyLockEventHoldDays:    authz.ObjectLock,
	s3.KeyLocationConstraint:   authz.LocationConstraint,
	s3.KeySSE:                  authz.Encryption,
	s3.KeySSEKMSKeyID:          authz.Encryption,
	s3.KeyInventoryFields:      authz.InventoryFields,
	s3.KeyReplicationPause:     authz.ReplicationPause,
}

// describe begins the context of one need: what is open, and what the S3 server
// states. The rest is supplied when the decision comes to it.
func (i *inquiry) describe(n *s3.Need, owner iam.AccountID) {
	i.describeCaller(owner)
	i.need = n
	facts := i.request.Facts
	if i.mapped.Stored != nil { // they are about the source of the copy, and the mapping has them
		facts = nil
	}
	if len(facts) > 0 {
		i.setStatedKeys(statement{shared: facts})
	}
	open := authz.Facts(0)
	for rest := n.Unknown; rest != 0; rest &= rest - 1 {
		open |= unknowns[bits.TrailingZeros64(uint64(rest))]
	}
	if open != 0 {
		i.context.Leave(open &^ families(facts))
	}
}

// describeCaller begins a context of which what does not depend on a need is
// supplied.
func (i *inquiry) describeCaller(owner iam.AccountID) {
	i.need, i.action, i.owner = nil, 0, owner
	i.context.Reset()
	i.context.From(i)
	i.context.Leave(authz.OtherKeys)
}

// Supply implements [authz.Source]. A key gets its value, or it is said that the request has
// none. One that gets neither is not known, and a decision that turns on it stays open.
func (i *inquiry) Supply(ctx *authz.Context, k policy.Key) {
	if !i.isKeyKnown(k) {
		if unknowns[s3Keys[k]] == 0 {
			i.decision.unknown = append(i.decision.unknown, k.String())
		}
		return
	}
	ctx.SetAbsent(k) // unless there is a value
	switch k {
	case policy.CurrentTime, policy.EpochTime:
		i.authorizer.instants.at(i.began).describe(ctx)
	case policy.ViaAWSService:
		ctx.Set(k, "false")
	case policy.RequestedRegion:
		ctx.Set(k, i.region())
	case policy.ResourceAccount, policy.S3ResourceAccount:
		if i.owner != "" {
			ctx.Set(k, string(i.owner))
		}
	default:
		switch {
		case s3Keys[k] == 0:
			i.who.describe(ctx)
		case i.need == nil:
			i.supplyVerified(ctx, k)
		default:
			i.supply(ctx, k)
		}
	}
}

// signature is what the proof of the claim says.
func (i *inquiry) signature() s3.Signature {
	if i.who == nil { // nothing is proven
		return s3.Signature{}
	}
	c := &i.claim
	return s3.Signature{AuthType: c.AuthType(), Version: c.Algorithm().String(), Payload: c.Payload(), Age: c.Age().Milliseconds()}
}

// connection is what an S3 server or proxy says of the client's connection.
type connection struct {
	remote     netip.Addr // invalid: not known
	secure     bool
	tlsVersion string // empty: not known, or there is none
}

// connected takes what is said of the connection. An IPv4 address is one address, whether or not the
// listener is one for both families.
func connected(remote netip.Addr, secure bool, tlsVersion string) connection {
	if !remote.Is4() {
		remote = remote.Unmap().WithZone("")
	}
	return connection{remote, secure, tlsVersion}
}

// connect adds to the mapped request what the mapping needs for nothing but condition keys.
func (i *inquiry) connect() {
	c, m := &i.connection, &i.mapped
	m.Secure, m.TLSVersion, m.RemoteAddr, m.Signature = c.secure, c.tlsVersion, c.remote, i.signature()
}

// supply sets a key that the request itself gives rise to.
func (i *inquiry) supply(ctx *authz.Context, k policy.Key) {
	r, n, of := &i.result, i.need, s3Keys[k]
	i.connect()
	if of == s3.KeyObjectCreation && n.Action == s3.PutObjectTagging {
		n = i.uploadOf(n)
	}
	if !r.Keys(n).Has(of) {
		return
	}
	switch of {
	case s3.KeySignatureAge:
		i.age = strconv.AppendInt(i.age[:0], i.mapped.Signature.Age, 10)
		ctx.Set(k, borrow(i.age))
		return
	case s3.KeySourceIP:
		i.ip = i.connection.remote.AppendTo(i.ip[:0])
		ctx.Set(k, borrow(i.ip))
		return
	}
	switch v := r.Lookup(n, of, ""); v.Presence {
	case s3.Single:
		ctx.Set(k, v.Text)
	case s3.Spellings:
		ctx.SetSpellings(k, v.List)
	case s3.Many:
		ctx.SetList(k, v.List)
	}
}

// uploadOf returns the upload or copy that stores the tags of a need, or the need itself if it tags an existing object. Tags share
// their upload's s3:ObjectCreationOperation, so a policy can allow tagged uploads without allowing retagging.
func (i *inquiry) uploadOf(tagging *s3.Need) *s3.Need {
	for at := range i.result.Needs {
		if n := &i.result.Needs[at]; n.Action == s3.PutObject && n.Resource == tagging.Resource {
			return n
		}
	}
	return tagging
}

// Tags implements [authz.Source].
func (i *inquiry) Tags(f policy.TagFamily) []authz.Tag {
	switch {
	case f == policy.PrincipalTag && i.who != nil:
		return i.who.identity.Tags()
	case i.need == nil || tagFamilies[f] == 0:
		return nil
	}
	i.tags = i.tags[:0]
	for _, t := range i.result.Tags(i.need, tagFamilies[f]) {
		i.tags = append(i.tags, authz.Tag(t))
	}
	return i.tags
}

// borrow returns the bytes as a string for as long as they are not written again.
func borrow(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// view8 returns the bytes of a string, to be read only.
func view8(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// instant is a second of the clock, written out for conditions.
type instant struct {
	second     int64
	iso, epoch string
}

func (i *instant) describe(ctx *authz.Context) {
	ctx.Set(policy.CurrentTime, i.iso)
	ctx.Set(policy.EpochTime, i.epoch)
}

// instants keeps the present second, so that it is written out once.
type instants struct{ current atomic.Pointer[instant] }

func (i *instants) at(now time.Time) *instant {
	second := now.Unix()
	if at := i.current.Load(); at != nil && at.second == second {
		return at
	}
	at := &instant{second: second, iso: iam.At(now.Truncate(time.Second)).ISO(), epoch: strconv.FormatInt(second, 10)}
	i.current.Store(at)
	return at
}
