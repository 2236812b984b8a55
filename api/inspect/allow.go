package inspect

import (
	"encoding/json"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
)

// suggestPolicy returns a policy that would allow a denied request if its user or role had it. It returns nil if the request would
// still be denied, for example by a permissions boundary. undetermined lists what is not recorded, if the result depends on it.
func suggestPolicy(c *call.Call, r *nodeapi.Refusal, x *v1.RefusedRequest) (_ json.RawMessage, undetermined []string) {
	document := newAllowPolicy(x)
	who, found := resolveDenied(c, r)
	if !found {
		return document, []string{"the policies of the credential, which no longer exists"}
	}
	then, more := *who, authz.Policy{Name: "the prepared policy", Document: string(document)}
	if parent := then.Policies.Parent; parent != nil { // a service account: add the policy to its user
		with := append(slices.Clip(*parent), more)
		then.Policies.Parent = &with
	} else {
		then.Policies.Identity = append(slices.Clip(then.Policies.Identity), more)
	}
	result := evaluateQuietly(c, &then, withoutTime(*recordedQuery(x)))
	if result.Effect == authz.Deny.String() {
		return nil, nil
	}
	return document, result.Missing
}

// findSharedRole returns the name of a denied request's role if that role has mappings, or "".
func findSharedRole(c *call.Call, r *nodeapi.Refusal) string {
	if role, ok := c.View.Role(r.Account, entity.RoleOf(r.Parent)); ok && (role.MappedOnly || len(c.View.MappingsOf(role)) > 0) {
		return role.Name
	}
	return ""
}

// listGroupSizes returns the groups of a user, if the caller is allowed to list them.
func listGroupSizes(c *call.Call, user string) (all []v1.GroupSize) {
	u, ok := c.View.User(c.Caller.Account, user)
	if !ok || !c.DecideUse("iam:ListGroupsForUser", entity.TargetOf(entity.OfUser(u)), nil).Allowed() {
		return nil
	}
	for _, name := range u.Groups {
		group := v1.GroupSize{Name: name}
		for range c.View.MembersOf(u.Account, name) {
			group.Members++
		}
		all = append(all, group)
	}
	return all
}

// newAllowPolicy returns a policy with one Allow statement. For a listing with a prefix, it allows only that prefix.
func newAllowPolicy(x *v1.RefusedRequest) json.RawMessage {
	type statement struct {
		Effect, Action, Resource string
		Condition                map[string]map[string]string `json:",omitempty"`
	}
	s := statement{Effect: "Allow", Action: x.Action, Resource: x.Resource}
	if s.Resource != "*" { // "*" is the resource of account-level actions
		s.Resource = policy.Quote(s.Resource)
	}
	if prefix := x.Conditions[policy.S3Prefix.String()]; len(prefix) == 1 && prefix[0] != "" {
		s.Condition = map[string]map[string]string{"StringLike": {policy.S3Prefix.String(): policy.Quote(prefix[0]) + "*"}}
	}
	document, err := json.Marshal(struct {
		Version   string
		Statement []statement
	}{"2012-10-17", []statement{s}})
	if err != nil {
		panic(err) // strings can always be marshaled
	}
	return json.RawMessage(policy.Escape(string(document)))
}
