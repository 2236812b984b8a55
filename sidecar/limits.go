package sidecar

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/head"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
	"github.com/doorward/doorward/sidecar/rates"
)

// A request is charged to its caller and, if it is allowed, also to the bucket. A denied request is therefore charged
// only to the caller, and an anonymous request only to the bucket and its owner. Requests by outsiders to an account's
// buckets are charged to a second budget of the same size, so outsiders cannot exhaust the budget of the account's
// own users, and the account cannot bypass its limit with a public bucket.

// outsiderPrefix is the name prefix of the second budget.
const outsiderPrefix = "others-"

// enforceLimits throttles a request that exceeds a rate limit of its caller or bucket, and rejects one that exceeds a storage quota.
// A request is counted once, when its decision is final.
func (i *inquiry) enforceLimits() error {
	if !i.view.Limited || !i.request.Counts {
		return nil
	}
	allowed := i.decision.Effect == authz.Allow
	switch {
	case i.request.TakesTurns:
		limits := i.limitsOfCaller()
		if allowed {
			limits = append(limits, i.limitsOfBucket(i.result.Bucket)...)
		}
		i.decision.Limited = len(limits) > 0
		if i.needsContentLength(limits) {
			return lengthRequired
		}
	case i.decision.Effect == authz.Need:
		return i.checkBudget()
	default:
		if err := i.chargeRequests(1, allowed); err != nil {
			return err
		}
	}
	if !allowed {
		return nil
	}
	return i.reserveQuota()
}

// checkBudget throttles a caller whose request budget is exhausted before the data for the decision, such as a list of
// 1,000 objects, is fetched or read. A caller with budget left is not charged until the request is decided.
func (i *inquiry) checkBudget() error {
	if i.authorizer.rates.Spent(i.now, i.limitsOfCaller()) {
		return i.chargeRequests(1, false)
	}
	return nil
}

// chargeRequests charges one HTTP request as the given number of requests, or returns an error if a limit is exhausted.
func (i *inquiry) chargeRequests(requests uint64, allowed bool) error {
	limits := i.limitsOfCaller()
	use := rates.Use{Requests: requests}
	if allowed {
		limits = append(limits, i.limitsOfBucket(i.result.Bucket)...)
		use.Upload = declaredSize(i.request)
		if i.needsContentLength(limits) {
			return lengthRequired
		}
		if i.request.Method == "GET" {
			use.Download = 1 // the real size is known only after the response is sent
		}
	}
	if refused, kind := i.authorizer.rates.Take(i.now, limits, use); refused >= 0 {
		return &sigv4.Error{Code: sigv4.SlowDown, Status: 503, Message: i.throttleMessage(&limits[refused], kind)}
	}
	return nil
}

var lengthRequired = &sigv4.Error{Code: sigv4.MissingContentLength, Status: 411, Message: "You must provide the Content-Length HTTP header: uploads are limited."}

// needsContentLength reports whether an upload limit applies and the size of this upload cannot be determined.
func (i *inquiry) needsContentLength(limits []rates.Limit) bool {
	return i.hidesLength() && slices.ContainsFunc(limits, func(l rates.Limit) bool { return l.Upload > 0 })
}

// hidesLength reports whether a proxy is forwarding an upload of unknown length.
func (i *inquiry) hidesLength() bool {
	q := i.request
	if !q.BodyUnseen || q.LengthUntold || i.head.Has(head.ContentLength) {
		return false
	}
	return i.result.Operation.Has(s3.StoresBody) && i.result.Operation != s3.OpPostObject
}

// limitsOfCaller returns the limits of the user who signed the request and of the user's account.
func (i *inquiry) limitsOfCaller() (all []rates.Limit) {
	if i.who == nil {
		return nil
	}
	if person := i.userLimitsName(); person != "" { // first, so that a request waiting on the user's limit takes nothing from the account
		all = i.limits(all, "", person)
	}
	return i.limits(all, "", iam.LimitsOfAccount(i.who.identity.Principal.Account))
}

// maxSessionChain is the maximum number of chained sessions that userLimitsName follows.
const maxSessionChain = 16

// userLimitsName returns the name of the calling user's limits. For a role session, that is the user whose key or session assumed the role.
func (i *inquiry) userLimitsName() (limits string) {
	if u := cmp.Or(i.who.identity.User, i.who.identity.Representative); u != nil {
		return u.LimitsName()
	}
	s := i.who.identity.Session
	if limits = s.Tag(iam.LimitsTag); limits != "" || s == nil {
		return limits
	}
	if u := s.Origin.SSOUser(); u != nil {
		return u.LimitsName()
	}
	issuer := s.Issuer
	for range maxSessionChain {
		owner := iam.Ref{}
		if key, ok := i.view.AccessKey(issuer); ok {
			owner = key.Owner
		} else if before, ok := i.view.Session(issuer); ok {
			owner, issuer = before.Parent, before.Issuer
		}
		if sa, ok := i.view.ServiceAccount(iam.AccessKeyID(owner.Name)); ok && owner.Kind == iam.KindServiceAccount {
			owner = sa.ParentRef()
		}
		if owner.Kind != iam.KindRole {
			if u, ok := i.view.User(owner.Account, owner.Name); ok {
				return u.LimitsName()
			}
			return ""
		}
	}
	return ""
}

// limitsOfBucket returns the limits of a bucket and, for anonymous and cross-account callers, the owner's second budget.
func (i *inquiry) limitsOfBucket(name string) (all []rates.Limit) {
	if name == "" {
		return nil
	}
	all = i.limits(all, "", iam.LimitsOfBucket(name))
	if owner := i.ownerOf(name); i.who == nil || owner != i.who.identity.Principal.Account {
		all = i.limits(all, outsiderPrefix, iam.LimitsOfAccount(owner))
	}
	return all
}

func (i *inquiry) limits(all []rates.Limit, purse, record string) []rates.Limit {
	if l, limited := i.view.Limits(record); limited {
		all = append(all, rates.Limit{Of: purse + record, Limits: l})
	}
	return all
}

// declaredSize returns the declared size in bytes of the request body. X-Amz-Decoded-Content-Length is used only if the body
// is aws-chunked and the caller inspects the body; otherwise nothing verifies that header.
func declaredSize(q *Request) uint64 {
	if q.Method != "PUT" && q.Method != "POST" {
		return 0
	}
	var body, decoded uint64
	framed := false
	for _, h := range q.Headers {
		switch {
		case strings.EqualFold(h.Name, "X-Amz-Content-Sha256"):
			framed = strings.HasPrefix(h.Value, "STREAMING-")
		case strings.EqualFold(h.Name, "X-Amz-Decoded-Content-Length"):
			decoded, _ = strconv.ParseUint(h.Value, 10, 63) // the S3 server rejects a value that is not a number
		case strings.EqualFold(h.Name, "Content-Length"):
			body, _ = strconv.ParseUint(h.Value, 10, 63)
		}
	}
	if framed && !q.BodyUnseen {
		return decoded
	}
	return body
}

// limitList is enforceLimits for a list of objects; each object counts as a request. The bucket is charged if any object is allowed.
func (i *inquiry) limitList() (err error) {
	if !i.view.Limited || !i.request.Counts {
		return nil
	}
	objects, allowed := uint64(0), false
	for left := i.result.Needs; len(left) > 0; objects++ {
		n := 1
		for n < len(left) && left[n].Group == left[0].Group {
			n++
		}
		if err == nil && !allowed {
			err = i.evaluateAll(left[:n])
			allowed = err == nil && i.decision.Allowed()
			i.decision.restart()
		}
		left = left[n:]
	}
	if i.request.TakesTurns {
		i.decision.Limited = len(i.limitsOfCaller()) > 0 || allowed && len(i.limitsOfBucket(i.result.Bucket)) > 0
		return nil
	}
	return i.chargeRequests(objects, allowed)
}

// Moved accounts for a gateway's report of finished requests. Response sizes are known only at that point.
func (a *Authorizer) Moved(t *protocol.Traffic) {
	v := a.replica.Current()
	if v == nil {
		return
	}
	i := &inquiry{authorizer: a, view: v, now: iam.At(a.config.Now())}
	if t.AccessKey != "" {
		i.who = callersOf(v).find(v.View, iam.AccessKeyID(t.AccessKey))
	}
	i.recordUsage(t)
	if v.Limited && t.Sent > 0 && !t.Refused {
		a.rates.Spend(i.now, append(i.limitsOfCaller(), i.limitsOfBucket(t.Bucket)...), rates.Use{Download: t.Sent - min(t.Sent, t.Flowed)})
	}
}

// Tried returns the demand on each limit since the last call, including throttled requests.
func (a *Authorizer) Tried() []iam.Tried { return a.rates.Report(iam.At(a.config.Now())) }

// Share sets this host's share of each limit from the total demand on all hosts.
func (a *Authorizer) Share(all []iam.Tried) { a.rates.Share(all) }
