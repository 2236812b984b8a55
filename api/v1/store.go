package v1

import (
	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

var (
	GetStatus = Call[None, Status]{route("GET /v1/status", "",
		"show the cluster id, account and log index")}
	GetSettings = Call[None, Settings]{route("GET /v1/settings", "doorward:GetSettings",
		"show the [settings of the store](settings.md#store)")}
	UpdateSettings = Call[Settings, Settings]{route("PATCH /v1/settings", "doorward:UpdateSettings",
		"change the settings of the store. With `dry_run=true`, nothing is changed, but the warnings report how many keys a `key_max_age` would stop", DryRun)}
	ListSidecars = Call[None, Sidecars]{route("GET /v1/sidecars", "doorward:ListSidecars",
		"list the sidecars with lag, staleness and load")}
	ReadAudit = Call[None, AuditLog]{route("GET /v1/audit", "doorward:ReadAudit",
		"list the newest records of the audit log, at most `limit`, or the records `after` or `before` a sequence number. Filters: `show` (`changes`, which excludes sessions that users start, or `refused`), `caller` (name or ARN), `user` (calls by or about a user), `derived_from` (calls with a key or session, or with a credential that it issued), `search`, and `since` and `until` (RFC 3339; `until` is exclusive), with which `begins` is the time of the oldest record. `next` is the `after` or `before` value for the next page; if it is absent, there are no older records", After, Limit, Before, ShowCalls, ByCaller, AboutUser, SearchCalls, DerivedFrom, SinceTime, UntilTime)}
	Import = Call[portable.Import, portable.Plan]{route("POST /v1/import", "doorward:Import",
		"import identities, see [import](../import.md)")}
	Export = Call[None, portable.Document]{route("GET /v1/export", "doorward:Export",
		"export the identities of the account, without secrets", Origin)}
)

// Status identifies the responding store.
type Status struct {
	ClusterID string        `json:"cluster_id"`
	Account   iam.AccountID `json:"account"`
	Created   string        `json:"created"`
}

// Sidecar is an authorizer that replicates the store, or did so recently.
type Sidecar struct {
	Name      string    `json:"name"`
	Version   string    `json:"version"`
	Address   string    `json:"address,omitempty"` // of its connection; empty if it runs in a node's process
	Connected bool      `json:"connected"`
	Index     iam.Index `json:"index"`
	Lag       uint64    `json:"lag"` // log entries behind the responding node
	Staleness float64   `json:"staleness_seconds"`
	Rate      uint32    `json:"decisions_per_second"`
	Until     string    `json:"serves_until,omitempty"` // unless the store contacts it again; empty if it is not serving
	Token     string    `json:"token,omitempty"`        // id of the join token that it used
	Outdated  bool      `json:"outdated,omitempty"`     // its version skips record types that the store can contain
	// HasGateway is set if it is part of a gateway, or a gateway uses it.
	HasGateway bool `json:"has_gateway,omitempty"`
}

// Sidecars lists the known sidecars.
type Sidecars struct {
	Sidecars    []Sidecar `json:"sidecars"`
	SilentNodes []string  `json:"silent_nodes,omitempty"` // nodes that could not be queried for their sidecars
}

// AuditLog is a range of a node's audit log.
type AuditLog struct {
	Entries []audit.Entry `json:"entries"`
	// Changes lists the sequence numbers of the entries whose calls have changed something.
	Changes []uint64 `json:"changes,omitempty"`
	// Next is the After or Before value for the next page. With Before, it is zero if there are no older records.
	Next uint64 `json:"next,omitempty"`
	// Sequence and Head identify the newest record.
	Sequence uint64 `json:"sequence"`
	Head     string `json:"head"`
	// Incomplete is set if the node's audit log lacks the cluster's newest records.
	Incomplete bool `json:"incomplete,omitempty"`
	// Begins is the time of the node's oldest record. It is set if the query has a period.
	Begins string `json:"begins,omitempty"`
}

// Settings holds the store's settings, with defaults filled in. The JSON names are documented and must not change.
type Settings struct {
	PolicySize       uint32     `json:"policy_size" audit:"kept"`
	KeysPerUser      uint32     `json:"keys_per_user" audit:"kept"`
	ServiceAccounts  uint32     `json:"service_accounts" audit:"kept"`
	AttachedPolicies uint32     `json:"attached_policies" audit:"kept"`
	GroupsPerUser    uint32     `json:"groups_per_user" audit:"kept"`
	MaxStaleness     uint32     `json:"max_staleness" audit:"kept"`
	MinSession       uint32     `json:"min_session" audit:"kept"`
	MaxSession       uint32     `json:"max_session" audit:"kept"`
	SelfAssume       bool       `json:"self_assume" audit:"kept"`
	UnknownRole      bool       `json:"unknown_role_is_self" audit:"kept"`
	KeyMaxAge        uint32     `json:"key_max_age" audit:"kept"`
	GuardRails       [][]string `json:"guard_rails" audit:"kept"`

	ManageServiceAccounts bool   `json:"manage_service_accounts" audit:"kept"`
	MaxSignInAge          uint32 `json:"max_sign_in_age" audit:"kept"`

	NoPublicAccess []string `json:"block_public_access" audit:"kept"`
}
