package sidecar

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"strings"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/replica"
)

// Question is what an S3 server asks that has verified the signature itself: may
// the holder of this access key do these things? Nothing of it is kept.
type Question struct {
	AccessKey iam.AccessKeyID
	Token     string // session token
	MinIndex  iam.Index
	// Conditions are what the S3 server knows of the request: the keys of namespace
	// s3, aws:SourceIp, aws:SecureTransport, aws:UserAgent, aws:Referer and the tag
	// keys. All others are the store's to say and are dropped. A key with several values
	// comes several times.
	Conditions []protocol.Pair
	// Told reports whether the S3 server states a condition key whenever the request has it. Any
	// other that Conditions lack is not known, and nothing is allowed that depends on it. Nil: none is.
	Told   func(key string) bool
	Region string
}

// Verdict is the answer about one action and resource: the whole of it, and the two halves that
// an S3 server needs which keeps bucket policies itself.
type Verdict struct {
	// Whole counts whose the bucket is, and the bucket policy that the store has.
	Whole   authz.Decision
	Own     authz.Decision // the caller's own policies
	Limit   authz.Decision // what cuts even a bucket policy's grant, if Limited
	Limited bool
	// Foreign says that the bucket belongs to another account than the caller's. The caller's own
	// policies and the bucket's both have to allow then.
	Foreign bool
}

// Inspection is a question whose access key has been found. Ask it about actions,
// then Close it.
type Inspection struct{ i *inquiry }

// Inspect finds the access key of q, as [Authorizer.Authorize] does. The error is
// a *sigv4.Error with an S3 code.
func (a *Authorizer) Inspect(ctx context.Context, q *Question, d *Decision) (Inspection, error) {
	i := a.inquire(ctx, d)
	i.token, i.stated, i.told, i.seen = q.Token, q.Conditions, q.Told, false
	i.connection, i.keeper = statedConnection(q.Conditions), nil
	if err := cmp.Or(i.identifyKey(q.AccessKey, q.MinIndex), checkStatedVersions(q.Conditions)); err != nil {
		d.AccessKey = i.maskUnknown(q.AccessKey)
		i.record(err)
		return Inspection{}, d.Refusal
	}
	i.toRegion = q.Region
	d.name(i.who)
	return Inspection{i}, nil
}

// identifyKey is identify for a key that comes without a signature.
func (i *inquiry) identifyKey(id iam.AccessKeyID, least iam.Index) error {
	i.claim = sigv4.Credential{} // there is none
	if err := i.pin(released.ReadIndex(least)); err != nil {
		return err
	}
	why, err := i.find(id)
	switch {
	case err != nil:
		return err
	case why != 0:
		return refusal(why)
	}
	return nil
}

// statedConnection reads what an S3 server states of the client's connection.
func statedConnection(pairs []protocol.Pair) connection {
	s := statement{shared: pairs}
	var remote netip.Addr
	if at := s.find(policy.SourceIP.String(), 0); at < s.len() {
		remote = addressOf(s.at(at).Value)
	}
	at := s.find(policy.SecureTransport.String(), 0)
	return connected(remote, at == s.len() || s.at(at).Value != "false", "")
}

// Ask answers for one action and resource.
func (n Inspection) Ask(action, resource string) Verdict {
	i, v := n.i, Verdict{}
	b := i.statedResource(action, resource)
	i.describeStated(action, b.owner, statement{shared: i.stated})
	i.decision.restart()
	i.ask(&v.Whole, action, authz.PlaceOf(action), resource, b.owner, b.policy)
	v.Own, v.Limit, v.Limited = i.askHalves()
	v.Foreign = b.owner != i.who.identity.Principal.Account
	i.decision.conclude(&v.Whole, action, resource)
	if i.view.HasBackends && strings.HasPrefix(resource, "arn:aws:s3:::") {
		if name, _ := bucketAndKey(resource); i.rejectMisplaced(i.checkPlacement(action, name, i.authorizer.backendOr(""))) {
			v.Whole = authz.Decision{Effect: authz.Deny, Explicit: true, Statement: -1} // so that no policy of the S3 server allows it
			v.Own = v.Whole
		}
	}
	if v.Whole.Allowed() || v.Own.Allowed() && !v.Whole.Explicit { // the S3 server's own bucket policy may allow the rest
		i.recordAccess(action, resource, b.owner, true, &statement{shared: i.stated})
	}
	i.tell()
	if v.Whole.Effect == authz.Need { // the S3 server cannot supply more
		i.decision.foreign = v.Foreign
		i.recordDenial()
	}
	return v
}

// Principal returns the ARN of the caller.
func (n Inspection) Principal() iam.ARN { return n.i.who.identity.Principal.ARN }

// Close ends the inspection.
func (n Inspection) Close() {
	n.i.samples = samplePaths{}
	n.i.release()
}

// HeldKey is a signing key for an S3 server that verifies signatures itself.
type HeldKey struct {
	Key       sigv4.DayKey
	Principal iam.ARN
	Role      iam.ARN // of a role session, the role
	Index     iam.Index
}

// ErrScope says that a signing key was asked for that no S3 request needs.
var ErrScope = errors.New("want service s3, a region, and a date within the last seven days, as YYYYMMDD in UTC")

// SigningKey returns the key of one access key for one day, region and the service
// s3. No other key ever leaves a sidecar. The error is ErrScope or a *sigv4.Error.
func (a *Authorizer) SigningKey(ctx context.Context, id iam.AccessKeyID, token string, scope sigv4.Scope, least iam.Index) (HeldKey, error) {
	if !signable(scope, a.config.Now()) {
		return HeldKey{}, ErrScope
	}
	var d Decision
	i := a.inquire(ctx, &d)
	defer i.release()
	i.token = token
	err := i.identifyKey(id, least)
	if err == nil {
		var raw sigv4.DayKey
		if raw, err = a.dayKey(ctx, i.who, scope); err == nil {
			p := i.who.identity.Principal
			return HeldKey{Key: raw, Principal: p.ARN, Role: p.RoleARN, Index: d.Index}, nil
		}
	}
	if err == replica.ErrImpatient {
		return HeldKey{}, err
	}
	d.refuse(err)
	return HeldKey{}, d.Refusal
}

// dayKey returns the raw key of a caller.
func (a *Authorizer) dayKey(ctx context.Context, who *caller, scope sigv4.Scope) (sigv4.DayKey, error) {
	raw, err := a.replica.SigningKey(ctx, who.id, wireScope(scope))
	if err != nil && errors.Is(err, noSuchKey) {
		return sigv4.DayKey{}, refusal(sigv4.UnknownAccessKey)
	}
	return sigv4.DayKey(raw.Key), err
}

// signable reports whether a signature within scope can be good today: presigned
// URLs live for seven days, and a client's clock may be ahead.
func signable(scope sigv4.Scope, now time.Time) bool {
	day, err := time.Parse("20060102", scope.Date)
	if err != nil || scope.Service != sigv4.S3 || scope.Region == "" || len(scope.Region) > maxRegion {
		return false
	}
	return day.After(now.AddDate(0, 0, -9)) && day.Before(now.AddDate(0, 0, 1))
}

// maxRegion bounds the length of a region name that keys are derived for.
const maxRegion = 64

// Identity is what a sidecar says about an access key to anyone: that it exists
// and whose it is, which lets nobody in.
type Identity struct {
	Found     bool
	Session   bool
	Principal iam.ARN
}

// Identify tells whose an access key is, without any proof and so without any
// secret. The error says that the sidecar cannot tell.
func (a *Authorizer) Identify(ctx context.Context, id iam.AccessKeyID) (Identity, error) {
	var d Decision
	i := a.inquire(ctx, &d)
	defer i.release()
	if err := i.pin(iam.Freshness{}); err != nil {
		return Identity{}, err
	}
	who := callersOf(i.view).find(i.view.View, id)
	if who == nil {
		least, err := a.replica.Newest(ctx)
		if err != nil {
			return Identity{}, err
		}
		if err := i.pin(iam.Freshness{Index: least}); err != nil {
			return Identity{}, err
		}
		who = callersOf(i.view).find(i.view.View, id)
	}
	if who == nil || who.identity.Refused(i.now) != authz.NoFault {
		return Identity{}, nil
	}
	return Identity{Found: true, Session: who.session(), Principal: who.identity.Principal.ARN}, nil
}

// Account returns the id of the store's first account.
func (a *Authorizer) Account() (iam.AccountID, error) {
	v, err := a.replica.Pin(context.Background(), iam.Freshness{})
	if err != nil {
		return "", err
	}
	return v.Account, nil
}

// PrincipalExists reports whether a bucket policy may name principal: an account
// ("123456789012" or its root ARN), an existing user or role of any account by its ARN, or a
// session of an existing role. The error says that the sidecar cannot tell.
func (a *Authorizer) PrincipalExists(ctx context.Context, principal string) (bool, error) {
	v, err := a.replica.Pin(ctx, iam.Freshness{})
	if err != nil {
		return false, err
	}
	if exists(v, principal) {
		return true, nil
	}
	least, err := a.replica.Newest(ctx)
	if err != nil {
		return false, err
	}
	if v, err = a.replica.Pin(ctx, iam.Freshness{Index: least}); err != nil {
		return false, err
	}
	return exists(v, principal), nil
}

func exists(v *replica.View, principal string) bool {
	arn := iam.ARN(principal)
	account := arn.Account()
	if account == "" {
		account = iam.AccountID(principal)
	}
	if c, known := v.Controls(account); (!known || c.Deleted) && account != v.Account {
		return false
	}
	if principal == string(account) || arn == account.Root() {
		return true
	}
	kind, path, ok := strings.Cut(arn.Resource(), "/")
	if !ok {
		return false
	}
	name := path[strings.LastIndexByte(path, '/')+1:]
	switch kind {
	case "user":
		user, ok := v.User(account, name)
		return ok && user.ARN() == arn
	case "role":
		role, ok := v.Role(account, name)
		return ok && role.ARN() == arn
	case "assumed-role":
		roleName, session, _ := strings.Cut(path, "/")
		role, ok := v.Role(account, roleName)
		return ok && sessionName(session) &&
			principal == "arn:aws:sts::"+string(account)+":assumed-role/"+role.Name+"/"+session
	}
	return false
}

// sessionName reports whether s could be a RoleSessionName: [\w+=,.@-]{2,64}.
func sessionName(s string) bool {
	for i := 0; i < len(s); i++ {
		c := s[i]
		letter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !letter && strings.IndexByte("_+=,.@-", c) < 0 {
			return false
		}
	}
	return len(s) >= 2 && len(s) <= 64
}
