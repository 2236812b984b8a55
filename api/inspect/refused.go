package inspect

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// maxDenialsScanned is the number of denied requests that are searched for matches.
const maxDenialsScanned = 100_000

// ListRefused lists the most recent denied requests from all sidecars.
func ListRefused(c *call.Call) (*v1.Refused, error) {
	limit := v1.Limit.In(c.Form, call.DefaultItems)
	ctx, cancel := context.WithTimeout(c.Context, c.Node.Timeout)
	defer cancel()
	all := c.Node.Sidecars.Refusals(ctx, c.Caller.Account, maxDenialsScanned)
	answer := &v1.Refused{Requests: []v1.RefusedRequest{}, SilentNodes: all.SilentNodes, SilentSidecars: allToValidUTF8(all.Silent), Hours: map[string]int{}}
	known := len(all.SilentNodes)+len(all.Silent) == 0 && 0 < all.Since && all.Since <= c.Now
	alike, allowed := map[backend.Refusal]uint64{}, allowedNow(c)
	for _, r := range all.Requests {
		sees := isDenialListed(c, &r)
		if sees && r.Time.Hour()+24 > c.Now.Hour() {
			answer.Hours[r.Time.Hour().Time().ISO()]++
		}
		switch {
		case !sees:
		case len(answer.Requests) < limit:
			r.Number = 0 // it would reveal how many requests of other accounts were denied
			alike[r]++
			r.Number = alike[r]
			x := describeDenial(c, &r)
			x.AllowedNow = allowed(x.Explain)
			answer.Requests = append(answer.Requests, x)
		case r.Account == c.Caller.Account: // requests of other accounts must not affect the time
			all.Since = max(all.Since, r.Time)
		}
	}
	if known {
		answer.CompleteSince = utc(all.Since)
	}
	return answer, nil
}

// allowedNow returns a function that reports whether a request would be allowed now. It reports false for principals
// whose policies the caller is not allowed to simulate.
func allowedNow(c *call.Call) func(*v1.Question) bool {
	const permission = "iam:SimulatePrincipalPolicy"
	if !c.DecideUse(permission, call.Target{ARN: "*"}, nil).Allowed() {
		return func(*v1.Question) bool { return false }
	}
	hidden, known := entity.Hidden(c, permission), map[string]bool{}
	return func(q *v1.Question) bool {
		if q == nil || q.User+q.Role == "" { // only a service account's user can explain its access key
			return false
		}
		key := fmt.Sprintf("%q", []any{q.User, q.Role, q.Action, q.Resource, q.Context})
		if is, asked := known[key]; asked {
			return is
		}
		ref := iam.Ref{Account: c.Caller.Account, Kind: iam.KindUser, Name: q.User}
		if q.User == "" {
			ref.Kind, ref.Name = iam.KindRole, q.Role
		}
		if who, found := authz.ResolveRef(c.View, ref); found && !hidden(ref) {
			said := c.Warnings
			known[key] = answerTo(c, who, &v1.Inquiry{Action: q.Action, Resource: q.Resource, Context: q.Context}).Effect == "ALLOW" && who.Refused(c.Now) == authz.NoFault
			c.Warnings = said
		}
		return known[key]
	}
}

// isDenialListed reports whether a denied request is visible to the caller and matches the filters. An account
// sees the requests of its principals and the requests to its buckets. The first account also sees
// requests that belong to no account.
func isDenialListed(c *call.Call, r *backend.Refusal) bool {
	bucket := entity.BucketOf(r.Resource)
	if user := c.Form["user"]; user != "" && entity.UserOf(r.Principal) != user && entity.UserOf(r.Parent) != user {
		return false
	}
	if asked := strings.TrimPrefix(c.Form["bucket"], "s3://"); asked != "" && bucket != asked {
		return false
	}
	if r.Account == c.Caller.Account || r.Account == "" && c.Caller.Account == c.View.Store().Account {
		return true
	}
	record, ok := c.View.Bucket(bucket)
	return ok && record.Account == c.Caller.Account
}

func utc(t iam.Time) string { return t.Go().UTC().Format("2006-01-02T15:04:05.000Z") }

func describeDenial(c *call.Call, r *backend.Refusal) v1.RefusedRequest {
	x := v1.RefusedRequest{
		ID:   fmt.Sprintf("%016x", xxhash.Sum64String(fmt.Sprintf("%#v", *r))),
		Time: utc(r.Time), Sidecar: toValidUTF8(r.Sidecar),
		Principal: r.Principal, AccessKey: toValidUTF8(r.AccessKey), Action: toValidUTF8(r.Action), Resource: toValidUTF8(r.Resource),
		Client: toValidUTF8(r.Client), RequestID: toValidUTF8(r.RequestID), Code: r.Code, Reason: toValidUTF8(r.Reason), Policy: toValidUTF8(r.Policy), Statement: toValidUTF8(r.Statement),
	}
	if r.Action == "" || r.Principal == "" || r.Account != c.Caller.Account {
		return x
	}
	x.Explain = explainQuery(c, r, &x)
	if r.NoAllow {
		x.Allow = suggestPolicy(c, r, &x)
	}
	return x
}

// newAllowPolicy returns a policy with one Allow statement.
func newAllowPolicy(action, resource string) json.RawMessage {
	type statement struct{ Effect, Action, Resource string }
	document, err := json.Marshal(struct {
		Version   string
		Statement []statement
	}{"2012-10-17", []statement{{"Allow", action, resource}}})
	if err != nil {
		panic(err) // strings can always be marshaled
	}
	return document
}

// explainQuery returns the query that explains a denied request. It names the access key if the key has its own policy or
// belongs to no user or role. For a service account with its own policy, it returns nil unless the caller owns that account.
func explainQuery(c *call.Call, r *backend.Refusal, x *v1.RefusedRequest) *v1.Question {
	q := &v1.Question{User: entity.UserOf(r.Principal), Action: x.Action, Resource: x.Resource}
	if q.User == "" {
		q.Role = entity.RoleOf(r.Parent)
	}
	s, ok := c.View.ServiceAccount(r.AccessKey)
	own := ok && s.Policy != ""
	if own && !entity.Owns(c, s) {
		return nil
	}
	if own || q.User+q.Role == "" {
		q.User, q.AccessKeyID = "", x.AccessKey
	}
	if r.Client != "" {
		q.Context = map[string][]string{"aws:SourceIp": {x.Client}}
	}
	return q
}

// toValidUTF8 makes a string from a client safe for JSON.
func toValidUTF8[S ~string](s S) S { return S(strings.ToValidUTF8(string(s), "\uFFFD")) }

func allToValidUTF8(texts []string) []string {
	for i := range texts {
		texts[i] = toValidUTF8(texts[i])
	}
	return texts
}
