package inspect

import (
	"strings"

	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// What callers are told about themselves needs no permission, as everything below /v1/caller. So it says nothing that
// is about others: not whom a bucket policy names, and not what it says of anybody else.

// ExplainCaller says why a request of the caller would be decided as it is.
func ExplainCaller(c *call.Call, in *v1.Inquiry) (*v1.Explanation, error) {
	if err := checkInquiry(c, in); err != nil {
		return nil, err
	}
	for name := range in.Context {
		if !aboutRequest(name) {
			return nil, iam.Errorf(iam.InvalidInput, "The condition key %q does not describe the request. Specify only request keys, such as aws:SourceIp or s3:prefix; the other keys come from the caller's identity.", name)
		}
	}
	x := answerTo(c, c.Caller.Identity, in)
	for i := range x.Layers {
		if l := &x.Layers[i]; l.Layer == authz.ResourceLayer.String() {
			l.Near, l.More, l.Statements = nil, 0, 0
		}
	}
	return x, nil
}

// aboutRequest reports whether a condition key says how a request is made, and not by whom.
func aboutRequest(name string) bool {
	key, known := policy.KeyOf(name)
	return known && (key < policy.UserID || strings.HasPrefix(key.Info().Name, "s3:"))
}

// ListCallerRefused lists the newest requests of the caller that any sidecar refused.
func ListCallerRefused(c *call.Call) (*v1.OwnRefused, error) {
	limit := v1.Limit.In(c.Form, call.DefaultItems)
	all, mine := c.Node.Refusals(c.Context, c.Caller.Account), ownRefusals(c)
	answer := &v1.OwnRefused{Requests: []v1.RefusedRequest{}, Complete: len(all.SilentNodes)+len(all.Silent) == 0}
	alike := map[backend.Refusal]uint64{}
	for _, r := range all.Requests {
		if len(answer.Requests) == limit {
			break
		}
		if !mine(&r) {
			continue
		}
		r.Number, r.Sidecar = 0, "" // they tell of the store, and of the requests of others
		alike[r]++
		r.Number = alike[r]
		answer.Requests = append(answer.Requests, ownRefusal(c, &r))
	}
	return answer, nil
}

// ownRefusals tells which refusals are of the caller: a user's with any of its keys, sessions and service accounts, and
// of all others those with the credentials at hand, because whoever assumes a role chooses the session's name.
func ownRefusals(c *call.Call) func(r *backend.Refusal) bool {
	u := c.Caller.User
	if u == nil || c.Caller.ServiceAccount != nil {
		return func(r *backend.Refusal) bool { return r.AccessKey == c.Caller.KeyID && r.Principal == c.Caller.ARN }
	}
	arn := u.ARN()
	return func(r *backend.Refusal) bool {
		return r.Account == u.Account && (r.Principal == arn || r.Parent == arn) && r.Time >= u.Created // and not of a former namesake
	}
}

func ownRefusal(c *call.Call, r *backend.Refusal) v1.RefusedRequest {
	x := refusedJSON(c, r)
	x.Allow = nil
	if x.Explain == nil {
		return x
	}
	if s, ok := c.View.ServiceAccount(r.AccessKey); ok && s.Policy != "" { // the caller's own policies do not explain it
		x.Explain = nil
		return x
	}
	x.Explain.User, x.Explain.Role, x.Explain.AccessKeyID = "", "", ""
	return x
}
