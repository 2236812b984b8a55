package v1

import (
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/iam"
)

var (
	ListGroups = Call[None, Groups]{list("GET /v1/groups", "iam:ListGroups",
		"list groups; with `iam:GetGroup` on `*`, also the first `members` of each; accepts `search`")}
	DeleteGroup = Call[None, Done]{route("DELETE /v1/groups/{name}", "iam:DeleteGroup",
		"delete a group; `?cascade=true` also deletes its memberships and policies, which needs `iam:RemoveUserFromGroup`, `iam:DetachGroupPolicy` and `iam:DeleteGroupPolicy` too", GroupName, Cascade)}
	EmptyGroup = Call[None, Removed]{route("DELETE /v1/groups/{name}/members", "iam:RemoveUserFromGroup",
		"remove all members of a group; returns the number `removed`", GroupName)}
	ListRoles = Call[None, Roles]{list("GET /v1/roles", "iam:ListRoles",
		"list roles; accepts `search`")}
	DeleteRole = Call[None, Done]{route("DELETE /v1/roles/{name}", "iam:DeleteRole",
		"delete a role with its sessions; `?cascade=true` also deletes its policies, which needs `iam:DetachRolePolicy` and `iam:DeleteRolePolicy` too", RoleName, Cascade)}
	ListRolePermissions = Call[None, Permissions]{route("GET /v1/roles/{name}/permissions", "iam:ListAttachedRolePolicies",
		"list a role's policies with their sources, as for a user", RoleName)}
	ListRoleBuckets = Call[None, OwnBuckets]{route("GET /v1/roles/{name}/buckets", "iam:SimulatePrincipalPolicy",
		"list a role's access to buckets, as for a user", RoleName, Marker, MaxItems)}
	ListGroupBuckets = Call[None, OwnBuckets]{route("GET /v1/groups/{name}/buckets", "iam:SimulatePrincipalPolicy",
		"list the access to buckets that a group grants its members, as for a user", GroupName, Marker, MaxItems)}
	ListPolicies = Call[None, Policies]{list("GET /v1/policies", "iam:ListPolicies",
		"list managed policies with attachment count, size, versions and warnings; `idle` is true if none of a policy's statements can apply; `show=custom` lists only policies that are not built in, `warnings` those with warnings, and `idle` those that never apply to any principal; accepts `search`", ShowPolicies, CountOnly)}
	DeletePolicy = Call[None, Done]{route("DELETE /v1/policies/{name}", "iam:DeletePolicy",
		"delete a managed policy; `?cascade=true` also deletes its versions and first detaches it from all users, groups and roles, which needs `iam:DetachUserPolicy`, `iam:DetachGroupPolicy` or `iam:DetachRolePolicy` on each", PolicyName, Cascade)}
	DetachFromAll = Call[PolicyToDetach, Detached]{route("POST /v1/policies/detach", "iam:ListEntitiesForPolicy",
		"detach a managed `policy`, given by ARN, from all users, groups and roles, which needs `iam:DetachUserPolicy`, `iam:DetachGroupPolicy` or `iam:DetachRolePolicy` on each; returns the number of attachments removed (`detached`)")}
	CheckPolicy = Call[Draft, Remarks]{question("POST /v1/policies/check", "iam:SimulateCustomPolicy",
		"validate a `document` of a `kind` (`identity`, `session`, `boundary`, `bucket`, `trust`, `service-control`) without saving it. Returns the `problem` or `warnings` that saving would produce, and how the document differs from the one that it `replaces`, with an example. Documents above 20,480 characters are not compared")}
)

// Entity holds the fields that users, groups and roles have in common in a list.
type Entity struct {
	Name    string       `json:"name"`
	ARN     iam.ARN      `json:"arn"`
	ID      iam.UniqueID `json:"id"`
	Path    string       `json:"path"`
	Created string       `json:"created"`
}

// Group is a group in a list.
type Group struct {
	Entity
	Members []string `json:"members,omitempty"` // the first MembersShown
}

// MembersShown is the maximum number of members per group in a list.
const MembersShown = 5

// Groups is a page of groups.
type Groups struct {
	Groups []Group `json:"groups"`
	Page
}

// Role is a role in a list.
type Role struct {
	Entity
	Description string `json:"description,omitempty"`
	MaxSession  uint32 `json:"max_session_seconds"`
}

// Roles is a page of roles.
type Roles struct {
	Roles []Role `json:"roles"`
	Page
}

// Policy is a managed policy in a list, with a summary that shows whether it needs attention.
type Policy struct {
	Policy      string  `json:"policy"`
	ARN         iam.ARN `json:"arn"`
	Builtin     bool    `json:"builtin"`
	Description string  `json:"description,omitempty"`
	Holders     int     `json:"holders"`  // users, groups and roles of the account that have it, including as a boundary
	Version     string  `json:"version"`  // the default
	Versions    int     `json:"versions"` // the number of stored versions
	Updated     string  `json:"updated"`
	Verdict
}

// Verdict summarizes a policy document in a list.
type Verdict struct {
	Size     int  `json:"size"`     // in characters without white space; of a bucket policy, in bytes
	Warnings int  `json:"warnings"` // the number that [CheckPolicy] reports
	Idle     bool `json:"idle"`     // none of its statements can apply
}

// Policies is a page of managed policies.
type Policies struct {
	Policies []Policy `json:"policies"`
	Page
}

// Permission is a policy that applies to a user or role.
type Permission struct {
	// Source is direct, inline, group, role, inherited-deny, boundary or service-control. Of an inherited-deny, only the Deny statements apply.
	Source string  `json:"source"`
	User   string  `json:"user,omitempty"` // that has an inherited-deny, unless a group has it
	Group  string  `json:"group,omitempty"`
	Role   string  `json:"role,omitempty"` // of an SSO user
	Policy string  `json:"policy"`
	ARN    iam.ARN `json:"arn,omitempty"` // of a managed policy
	// Expires is when the policy stops allowing anything, in RFC 3339.
	Expires string `json:"expires,omitempty"`
	// Document is set for a service control policy. The principals that it limits are allowed to read it.
	Document string `json:"document,omitempty"`
}

// Permissions lists the policies of a user or role.
type Permissions struct {
	Permissions []Permission `json:"permissions"`
}

// Removed is the number of members that were removed from a group.
type Removed struct {
	Removed int `json:"removed"`
}

// PolicyToDetach is a managed policy to detach from all users, groups and roles.
type PolicyToDetach struct {
	Policy iam.ARN `json:"policy" audit:"kept"`
}

// Detached is the number of attachments that were removed.
type Detached struct {
	Detached int `json:"detached"`
}

// Draft is a document that would be saved, and the one that it would replace.
type Draft struct {
	Kind     string `json:"kind,omitempty" audit:"kept"` // identity, session, boundary, bucket, trust or service-control; empty: identity
	Document string `json:"document" audit:"kept"`
	Replaces string `json:"replaces,omitempty"`
}

// Remarks holds the result that saving a draft would have, and how the draft differs from the document that it replaces.
type Remarks struct {
	Problem  string          `json:"problem,omitempty"` // why it would be rejected
	Size     int             `json:"size"`              // in characters without white space; of a bucket policy, in bytes
	MaxSize  int             `json:"max_size"`          // zero for a service control policy
	Warnings []Remark        `json:"warnings"`
	Change   *compare.Report `json:"change,omitempty"`
}

// Remark is a warning about a document.
type Remark struct {
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Text   string `json:"text"`
}
