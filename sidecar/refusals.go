package sidecar

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Sizes of the buffers of denied requests, in bytes. Each account has its own share, so other accounts cannot evict its
// entries. Denials of outsiders in its buckets go to a second share of the same size, so they cannot evict them either.
const (
	firstShare = 1 << 20 // for the store's first account; as much as one response holds
	eachShare  = 32 << 10
	// maxDenialText is the maximum length of each string. Every object ARN is shorter.
	maxDenialText = 1200
	// denialRowSize is the size of a row without its strings.
	denialRowSize = 400
)

// refusals buffers the most recent denied requests.
type refusals struct {
	mu     sync.Mutex
	shares map[share]*denialRows
	count  uint64   // the total number ever added
	began  iam.Time // when recording began
}

type share struct {
	account iam.AccountID // empty for the store's first account
	others  bool          // the callers belong to other accounts or are unidentified
}

type denialRows struct {
	rows []iam.RefusedRequest // oldest first
	size int
	lost iam.Time // the time of the newest evicted row
}

func sizeOf(r *iam.RefusedRequest) int {
	return denialRowSize + len(r.Principal) + len(r.Parent) + len(r.AccessKey) + len(r.Action) + len(r.Resource) + len(r.Client) + len(r.RequestID) + len(r.Reason) + len(r.Policy) + len(r.Statement) + len(r.Conditions) + len(r.User) + len(r.Bucket) +
		len(r.Further) + len(r.Operation)
}

func (l *refusals) add(r iam.RefusedRequest, to ...share) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count++
	r.Number = l.count
	for _, s := range to {
		if l.shares[s] == nil {
			if l.shares == nil {
				l.shares = make(map[share]*denialRows)
			}
			l.shares[s] = new(denialRows)
		}
		l.shares[s].add(r, s.account == "")
	}
}

func (m *denialRows) add(r iam.RefusedRequest, first bool) {
	most := eachShare
	if first {
		most = firstShare
	}
	m.rows, m.size = append(m.rows, r), m.size+sizeOf(&r)
	for m.size > most {
		m.size, m.lost = m.size-sizeOf(&m.rows[0]), m.rows[0].Time
		m.rows[0] = iam.RefusedRequest{} // release its strings immediately
		m.rows = m.rows[1:]
	}
}

// newest returns the requests in the given shares, or in all shares if none is given, newest first; most is the maximum number.
func (l *refusals) newest(most int, in ...share) []iam.RefusedRequest {
	var all []iam.RefusedRequest
	l.mu.Lock()
	if len(in) == 0 {
		in = slices.Collect(maps.Keys(l.shares))
	}
	for _, s := range in {
		if m := l.shares[s]; m != nil {
			all = append(all, m.rows...)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(all, func(a, b iam.RefusedRequest) int { return cmp.Compare(b.Number, a.Number) })
	all = slices.CompactFunc(all, func(a, b iam.RefusedRequest) bool { return a.Number == b.Number })
	return all[:min(most, len(all))]
}

// completeSince returns the time after which no request is missing from a share.
func (l *refusals) completeSince(s share) iam.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m := l.shares[s]; m != nil {
		return max(l.began, m.lost)
	}
	return l.began
}

// Refusals returns the most recent denied requests, newest first; most is the maximum number.
func (a *Authorizer) Refusals(most int) []iam.RefusedRequest {
	return a.refusals.newest(most)
}

// RefusalsOf returns the denied requests that an account can read: those of its own users, and those of outsiders in its buckets.
// The store's first account, which may be given as "", also reads those of unidentified callers. The list is complete after since
// for the account's own users. Evictions from the outsiders' share do not affect since, but truncation to most does.
func (a *Authorizer) RefusalsOf(account iam.AccountID, most int) (all []iam.RefusedRequest, since iam.Time) {
	own := share{a.reader(account), false}
	all = a.refusals.newest(math.MaxInt, own, share{own.account, true})
	since = a.refusals.completeSince(own)
	if len(all) > most {
		all, since = all[:most], max(since, all[most].Time)
	}
	return all, since
}

// reader returns the key of an account's shares: "" for the store's first account, otherwise its ID.
func (a *Authorizer) reader(account iam.AccountID) iam.AccountID {
	if v := a.replica.Current(); v != nil && v.Account == account {
		return ""
	}
	return account
}

// isListFiltering reports whether an S3 server or the gateway is filtering a ListBuckets response. Only that filtering
// checks s3:ListAllMyBuckets on a single bucket. The client did not name these buckets, and must not
// learn their names from the list of denied requests.
func isListFiltering(contexts []protocol.Context) bool {
	return slices.ContainsFunc(contexts, func(c protocol.Context) bool {
		bucket, _ := bucketAndKey(c.Resource)
		return bucket != "" && bucket != "*" && strings.EqualFold(c.Action, s3.ListAllMyBuckets.Name())
	})
}

// Refuse records a request whose decision is Need as denied, for a caller that cannot supply
// the missing data. A Deny is recorded automatically.
func (a *Authorizer) Refuse(q *Request, d *Decision) {
	r := newDenial(d, q, q.Remote, iam.At(a.config.Now()))
	a.refusals.add(r, share{a.reader(r.Account), r.Account == ""})
}

// recordUnmetNeed records a Need as denied if the request came over the socket from a proxy, which cannot supply more data.
func (a *Authorizer) recordUnmetNeed(q *Request, d *Decision) {
	if d.Effect == authz.Need && q.BodyUnseen {
		a.Refuse(q, d)
	}
}

// deniedObjects summarizes the denied objects of a list: the first one, the shares that record it, and the number of others.
type deniedObjects struct {
	first  iam.RefusedRequest
	lack   iam.Lack // of first
	to     []share  // nil if no object was denied
	others int
}

// recordDenial records a denial. The objects of a list share one row; otherwise a single request could evict most other rows.
func (i *inquiry) recordDenial() {
	if i.decision.Each && i.listed.to != nil {
		i.listed.others++
		i.recordListedLacks()
		return
	}
	r := newDenial(i.decision, i.request, i.connection.remote, i.now)
	if r.AccessKey == "" && i.view != nil {
		r.AccessKey = cloneTruncated(i.maskUnknown(i.claim.AccessKeyID()))
	}
	if i.who != nil {
		r.User = i.who.identity.FederatedName()
	}
	if r.Action == "" {
		bucket, _ := i.findTarget()
		r.Bucket = cloneTruncated(bucket)
	}
	if i.decision.onFolder {
		r.Operation = i.result.Operation.Name()
	}
	r.IsCounted = r.Action != ""
	i.describeEvaluation(&r)
	to := []share{{i.authorizer.reader(r.Account), r.Account == ""}}
	if r.Action != "" && i.owner != "" && i.owner != r.Account { // the bucket's owner can read it too
		if owner := (share{i.authorizer.reader(cloneTruncated(i.owner)), true}); owner != to[0] {
			to = append(to, owner)
		}
	}
	lack := i.deniedLack()
	i.recordOtherLacks(&r, lack)
	if i.decision.Each {
		i.listed = deniedObjects{first: r, lack: lack, to: to}
		return
	}
	i.authorizer.refusals.add(r, to...)
}

// maskUnknown shortens an access key ID, unless the store has that key or has recently deleted it.
func (i *inquiry) maskUnknown(id iam.AccessKeyID) iam.AccessKeyID {
	if i.view != nil && hasKey(i.view.View, string(id)) || i.authorizer.revocations.find(iam.TableAccessKeys, string(id)) != (revocation{}) {
		return id
	}
	return id.Masked()
}

// recordDeniedList records the summary row for the denied objects of a list, if any.
func (i *inquiry) recordDeniedList() {
	l := &i.listed
	if l.to == nil {
		return
	}
	if l.others > 0 {
		l.first.Reason += fmt.Sprintf("; %d more objects of this request were denied", l.others)
	}
	i.authorizer.refusals.add(l.first, l.to...)
	*l = deniedObjects{}
}

// newDenial builds the record of a denial, copying the strings it needs. q is nil if the sidecar
// received only the request's signature.
func newDenial(d *Decision, q *Request, remote netip.Addr, now iam.Time) iam.RefusedRequest {
	r := iam.RefusedRequest{
		Time: now, Account: cloneTruncated(d.Account), Principal: cloneTruncated(d.Principal), Parent: cloneTruncated(d.Parent), AccessKey: cloneTruncated(d.AccessKey),
		Action: cloneTruncated(d.Action), Resource: cloneTruncated(d.Resource), Code: iam.AccessDenied, Reason: d.Why(),
		Policy: cloneTruncated(d.Reason.Policy), Statement: cloneTruncated(d.Statement()),
	}
	switch {
	case d.Effect == authz.Need:
		r.Reason = cloneTruncated(d.Message())
	case d.Refusal != accessDenied:
		r.Code, r.Reason, r.External = d.Code(), cloneTruncated(d.Message()), d.Action != ""
	case d.foreign: // the caller's account reads the record: hide the other account's policy
		r.Reason, r.Policy, r.Statement = string(iam.AccessDenied), "", ""
		r.External = d.onFolder
	case d.onFolder:
		r.Reason, r.External = r.Reason+"; the request needs this permission on every object of the folder", true
	default:
		r.NoAllow = !d.Reason.Explicit && !d.ownPolicy() && (d.Reason.Layer == authz.IdentityLayer || d.Reason.Layer == authz.ParentLayer)
	}
	if remote.IsValid() {
		r.Client = remote.String()
	}
	if q != nil {
		r.RequestID = cloneTruncated(requestID(q.Headers))
		if d.Action == "" {
			path, _, _ := strings.Cut(q.Target, "?") // the query may contain a signature
			r.Resource = cloneTruncated(q.Method + " " + path)
		}
	}
	return r
}

// requestID returns the request ID set by the S3 server or proxy, or else the client SDK's invocation ID.
func requestID(headers []protocol.Pair) (id string) {
	for _, h := range headers {
		switch {
		case strings.EqualFold(h.Name, "X-Amz-Request-Id"), strings.EqualFold(h.Name, "X-Request-Id"):
			return h.Value
		case strings.EqualFold(h.Name, "Amz-Sdk-Invocation-Id"):
			id = h.Value
		}
	}
	return id
}

// cloneTruncated returns a copy of s that can outlive the request, truncated to [maxDenialText] bytes.
func cloneTruncated[S ~string](s S) S {
	return S(strings.Clone(string(s[:min(len(s), maxDenialText)])))
}
