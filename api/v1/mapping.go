package v1

var (
	ListSSOMappings = Call[None, SSOMappings]{route("GET /v1/groups/{name}/sso-mappings", "iam:GetGroup",
		"list the [mappings](federated-users.md#mapped-groups) that make SSO users members of a group", GroupName)}
	MapGroup = Call[MappingChange, MappingResult]{route("POST /v1/groups/{name}/map", "iam:AddUserToGroup",
		"make SSO users members of a group: `provider` (its URL), `value`, and optionally `claim`, `role` and `dry_run`. It also needs `iam:UpdateAssumeRolePolicy` on the role, and `iam:CreateRole` if the role does not exist", GroupName)}
	UnmapGroup = Call[MappingChange, MappingResult]{route("POST /v1/groups/{name}/unmap", "iam:RemoveUserFromGroup",
		"remove a mapping, which is given with the same fields", GroupName)}
)

// The defaults of a mapping.
const (
	DefaultMappedClaim = "groups"
	DefaultMappedRole  = "sso"
)

// SSOMapping makes the SSO users of a role members of a group, if a claim of their newest token has a value.
type SSOMapping struct {
	Group    string `json:"group"`
	Provider string `json:"provider"` // its URL without the scheme
	Claim    string `json:"claim"`
	Value    string `json:"value"`
	Role     string `json:"role"`
}

// SSOMappings lists the mappings of a group.
type SSOMappings struct {
	Mappings []SSOMapping `json:"mappings"`
}

// MappingChange is a mapping to add to a group or to remove from it.
type MappingChange struct {
	Provider string `json:"provider" audit:"kept"` // its URL; the scheme is optional
	Value    string `json:"value" audit:"kept"`
	Claim    string `json:"claim,omitempty" audit:"kept"` // default: groups
	Role     string `json:"role,omitempty" audit:"kept"`  // default: sso
	DryRun   bool   `json:"dry_run,omitempty" audit:"kept"`
}

// MappingResult describes the consequences of a [MappingChange].
type MappingResult struct {
	RoleCreated bool `json:"role_created"`
	Suspended   int  `json:"suspended"` // the number of users
	// SuspendedUsers are the first 20 of them that the caller is allowed to read.
	SuspendedUsers []string `json:"suspended_users"`
}
