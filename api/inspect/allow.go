package inspect

import (
	"encoding/json"
	"slices"

	"github.com/doorward/doorward/api/backend"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
)

// suggestPolicy returns a policy that would allow a denied request if its user or role had it. It returns nil if the request would
// still be denied, for example by a permissions boundary. If the credentials no longer exist, the policy is returned unchecked.
func suggestPolicy(c *call.Call, r *backend.Refusal, x *v1.RefusedRequest) json.RawMessage {
	resource := x.Resource
	if resource != "*" { // "*" is the resource of account-level actions
		resource = policy.Quote(resource)
	}
	document := newAllowPolicy(x.Action, resource)
	who, found := authz.Resolve(c.View, r.AccessKey)
	if !found {
		return document
	}
	then, more := *who, authz.Policy{Name: "the prepared policy", Document: string(document)}
	if parent := then.Policies.Parent; parent != nil { // a service account: add the policy to its user
		with := append(slices.Clip(*parent), more)
		then.Policies.Parent = &with
	} else {
		then.Policies.Identity = append(slices.Clip(then.Policies.Identity), more)
	}
	asked := v1.Inquiry{Action: x.Action, Resource: x.Resource}
	if x.Client != "" {
		asked.Context = map[string][]string{"aws:SourceIp": {x.Client}}
	}
	said := c.Warnings
	effect := answerTo(c, &then, &asked).Effect
	if c.Warnings = said; effect == authz.Deny.String() {
		return nil
	}
	return document
}
