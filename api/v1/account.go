package v1

import (
	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

var (
	CreateAccount = Call[AccountChange, NewAccount]{route("POST /v1/accounts", "doorward:CreateAccount",
		"create an [account](../accounts.md): `name`, `email`, `id`, `quotas`, `limits`, `service_control_policies`, `posix_range`. The response contains the access key of its root user, which is shown only once")}
	ListAccounts = Call[None, Accounts]{list("GET /v1/accounts", "doorward:ListAccounts",
		"list the accounts, starting with the store's first account, with their quota usage (`in_use`); accepts `search`, which also matches the account number, `show=nearly-full` for accounts that use 80% or more of a quota, and `show=pending-provider` for those with an identity provider that awaits approval", ShowAccounts, CountOnly)}
	GetAccount = Call[None, WholeAccount]{route("GET /v1/accounts/{account}", "doorward:GetAccount",
		"show an account, by name or number, with its contents and quota usage (`in_use`); bytes and objects are as last `measured`, and exclude `unmeasured` buckets", AccountName)}
	UpdateAccount = Call[AccountChange, WholeAccount]{route("PATCH /v1/accounts/{account}", "doorward:UpdateAccount",
		"change `name`, `email`, `status`, `quotas`, `limits`, `service_control_policies`, `posix_range` (`uids` and `gids`; null removes)", AccountName)}
	DeleteAccount = Call[None, DeletedAccount]{route("DELETE /v1/accounts/{account}", "doorward:DeleteAccount",
		"delete an empty account; `?cascade=true` also deletes its contents, which the response lists. An account with buckets needs `take_buckets=true`, which transfers them to the first account, whose users can then read them. Buckets with rules also need `keep_rules=true` or `delete_rules=true`", AccountName, Cascade, TakeBuckets, KeepRules, DeleteRules)}
	GetOwnAccount = Call[None, Account]{route("GET /v1/account", "iam:GetAccountSummary",
		"show the caller's own account with its quotas, quota usage (`in_use`), limits and service control policies")}
	ListAccountAudit = Call[None, AccountAudit]{route("GET /v1/account/audit", "doorward:ReadAccountAudit",
		"list the calls that concern the caller's account, newest first, paginated; accepts `show`, `caller`, `user`, `derived_from`, `search`, `since` and `until` as `GET /v1/audit` does. The records omit nodes, and the address from which the operator acts in the account", Marker, MaxItems, ShowCalls, ByCaller, AboutUser, SearchCalls, DerivedFrom, SinceTime, UntilTime)}
)

// Account is a tenant of the store, or the store's first account, which has no name.
type Account struct {
	ID             iam.AccountID `json:"id"`
	Name           string        `json:"name,omitempty"`
	Email          string        `json:"email,omitempty"` // of a contact
	Alias          string        `json:"alias,omitempty"`
	Status         string        `json:"status"`
	Created        string        `json:"created"`
	First          bool          `json:"first,omitempty"` // the operator's account, which was created with the store
	Quotas         Quotas        `json:"quotas"`
	ServiceControl []string      `json:"service_control_policies"`

	POSIX  *POSIXRange      `json:"posix_range,omitempty"` // the ids that its users can have; nil: any
	Limits *portable.Limits `json:"limits,omitempty"`      // on the S3 servers; nil if none
	InUse  *InUse           `json:"in_use,omitempty"`      // nil if not requested
}

// InUse is an account's usage of its quotas.
type InUse struct {
	Users                int `json:"users"`
	TotalKeys            int `json:"total_keys"`
	TotalServiceAccounts int `json:"total_service_accounts"`
	Buckets              int `json:"buckets"`
	*Stored                  // nil if unknown
}

// Stored is the storage usage of an account's buckets, as their S3 servers reported it.
type Stored struct {
	Storage    uint64 `json:"storage_bytes"`
	Objects    uint64 `json:"objects"`
	Measured   string `json:"measured"`             // when storage and objects were measured
	Unmeasured int    `json:"unmeasured,omitempty"` // buckets that are not included
}

// Quotas limit an account. Zero means the store's setting, or no limit.
type Quotas struct {
	Users           uint32 `json:"users"`
	KeysPerUser     uint32 `json:"keys_per_user"`
	ServiceAccounts uint32 `json:"service_accounts"` // per user
	PolicySize      uint32 `json:"policy_size"`
	SessionRate     uint32 `json:"sessions_per_second"`

	TotalKeys            uint32 `json:"total_keys"` // of all users
	TotalServiceAccounts uint32 `json:"total_service_accounts"`
}

// AccountChange holds the fields of an account to set. Nil or empty fields are unchanged.
type AccountChange struct {
	ID             iam.AccountID `json:"id,omitempty" audit:"kept"` // of a new account; generated if empty
	Name           *string       `json:"name,omitempty" audit:"kept"`
	Email          *string       `json:"email,omitempty" audit:"kept"`
	Status         string        `json:"status,omitempty" audit:"kept"`
	Quotas         *Quotas       `json:"quotas,omitempty" audit:"all"`
	ServiceControl *[]string     `json:"service_control_policies,omitempty" audit:"kept"`

	POSIX  Nullable[POSIXRange] `json:"posix_range,omitzero" audit:"all"` // null removes it
	Limits *portable.Limits     `json:"limits,omitempty" audit:"all"`     // on the S3 servers
}

// NewAccount is an account with the access key of its root user, which is returned only once.
type NewAccount struct {
	Account
	Key    iam.AccessKeyID `json:"access_key_id"`
	Secret string          `json:"secret_access_key"`
}

// Belonging is the number of an account's records of one kind, and the names of the first hundred.
type Belonging struct {
	Kind  string   `json:"kind"`
	Count int      `json:"count"`
	Names []string `json:"names"`
}

// WholeAccount is an account with its contents.
type WholeAccount struct {
	Account
	Has []Belonging `json:"has"`
	// PendingProviders are the URLs of the identity providers that the operator has not allowed yet.
	PendingProviders []string `json:"pending_providers,omitempty"`
}

// DeletedAccount lists the contents of a deleted account.
type DeletedAccount struct {
	Deleted []Belonging `json:"deleted"`
}

// Accounts is a page of accounts.
type Accounts struct {
	Accounts []Account `json:"accounts"`
	Page
}

func (p Accounts) Items() []Account { return p.Accounts }

// AccountRecord is an audit record as the users of the affected account see it.
type AccountRecord struct {
	Time       string            `json:"time"`
	Request    string            `json:"request"`
	Caller     iam.ARN           `json:"caller"`
	AccessKey  iam.AccessKeyID   `json:"access_key,omitempty"`
	Source     string            `json:"source,omitempty"`
	Agent      string            `json:"agent,omitempty"`
	Action     string            `json:"action"`
	Parameters map[string]string `json:"parameters,omitempty"`
	Outcome    string            `json:"outcome"`
	Changed    bool              `json:"changed,omitempty"` // the call has changed more than sessions
	Issued     []iam.AccessKeyID `json:"issued,omitempty"`  // the first sessions and access keys whose secret the call has set
}

// AccountRecordOf returns the fields of a record that an account can see.
func AccountRecordOf(r *audit.Record) AccountRecord {
	return AccountRecord{
		Time: r.Time, Request: r.Request, Caller: r.Caller, AccessKey: r.AccessKey, Source: r.Source, Agent: r.Agent,
		Action: r.Action, Parameters: r.Parameters, Outcome: r.Outcome, Changed: r.Changes(), Issued: r.Issued,
	}
}

// AccountAudit is a page of the calls that concern an account, newest first.
type AccountAudit struct {
	Records []AccountRecord `json:"records"`
	// Begins and Incomplete are as in [AuditLog]. A tenant's log begins no earlier than its account.
	Begins     string `json:"begins,omitempty"`
	Incomplete bool   `json:"incomplete,omitempty"`
	Page
}
