package v1

import "github.com/doorward/doorward/iam"

var (
	ListHistory = Call[None, History]{list("GET /v1/history", "",
		"list the changes in the account, newest first, for callers with `doorward:ReadAccountAudit`. Filters: `about` a record, such as `user/alice` or `bucket/photos`; one `change`; or `from` and `to` a day or time. Other users see their own changes to their own service accounts. With `brief=true`, a change of more than 50 records lists the effects on five of them, and `more` counts each other record once", About, OneChange, From, To, Brief)}
	Undo = Call[ChangesToUndo, Undone]{route("POST /v1/undo", "",
		"undo `changes`, by their history ids or request ids. Requires the same permissions as making the changes manually. With `dry_run`, nothing is changed, and the response lists the planned changes, the conflicts (`in_the_way`), and what remains unchanged (`stays`). A secret that was replaced, or deleted without its user or more than 30 days ago, is restored as disabled unless `enable_secrets` is set. `recorded_as` has the ids of the new changes")}
	Forget = Call[ToForget, Forgotten]{route("POST /v1/history/forget", "doorward:ForgetHistory",
		"permanently remove a deleted user or account from the history of every node: `of` `user/alice` or `account/123456789012`. Only the operator can remove accounts. With `dry_run`, nothing is removed. `stays` lists what remains elsewhere")}
	Restore = Call[BackupRecords, Undone]{route("POST /v1/cluster/restore", "doorward:RestoreSnapshot",
		"restore one user, group, role, policy or bucket from a backup, such as `of` `user/alice`. `doorward backup restore` reads the `records` and their `mac` from the backup. Records without a `mac` need `doorward:RestoreUnauthenticatedSnapshot`, and so do those whose encryption key the store no longer has, with `allow_unauthenticated`. The call also requires the same permissions as making the changes manually. A deleted user of an identity provider needs `iam:UpdateAssumeRolePolicy` on the role, an LDAP user `iam:AttachUserPolicy`, an LDAP group `iam:AddUserToGroup`; `dry_run` as for `/v1/undo`")}
)

// Parameters of the history.
var (
	About     = Text{Name: "about", Max: 2048, Audited: true}
	Brief     = Flag{Name: "brief", Audited: true}
	OneChange = Text{Name: "change", Max: 128, Audited: true}
)

// PastChange holds the changes of one command.
type PastChange struct {
	ID      string   `json:"id"`
	Time    string   `json:"time"`
	Caller  iam.ARN  `json:"caller"`
	Action  string   `json:"action,omitempty"`  // the call; empty for an automatic change by the store
	Request string   `json:"request,omitempty"` // id of the call, which may have made more changes
	Effects []Effect `json:"effects"`
	More    int      `json:"more,omitempty"` // effects that are not listed

	// PreciseTime is Time with milliseconds, as in the audit record of the call.
	PreciseTime string `json:"precise_time,omitempty"`
	// AccountNames has the names of the accounts whose records it changed, by their IDs.
	AccountNames map[iam.AccountID]string `json:"account_names,omitempty"`
}

// Effect is one effect of a change.
type Effect struct {
	Of     string      `json:"of"`               // such as user/alice
	Change string      `json:"change"`           // added, removed or changed
	What   string      `json:"what,omitempty"`   // the changed aspect, such as policy or group; empty for the record itself
	Name   string      `json:"name,omitempty"`   // identifies the item, if the record can have several
	Before string      `json:"before,omitempty"` // never a secret
	After  string      `json:"after,omitempty"`
	Until  string      `json:"until,omitempty"` // the expiration
	Policy *PolicyDiff `json:"policy,omitempty"`
}

// PolicyDiff describes how a policy document differs from its previous version.
type PolicyDiff struct {
	Verdict string   `json:"verdict,omitempty"` // equal, narrower, wider, incomparable or unknown; empty if either document is absent
	Removed []string `json:"removed,omitempty"` // statements
	Added   []string `json:"added,omitempty"`
}

// History is a page of changes.
type History struct {
	Changes []PastChange `json:"changes"`
	Since   string       `json:"since,omitempty"` // the start of the history; set on the last page if older changes were removed
	Page
}

// ChangesToUndo lists the changes to undo.
type ChangesToUndo struct {
	Changes []string `json:"changes" audit:"kept"`
	// EnableSecrets restores replaced and separately deleted secrets with their former status, instead of disabled.
	EnableSecrets bool `json:"enable_secrets,omitempty" audit:"kept"`
	DryRun        bool `json:"dry_run,omitempty" audit:"kept"`
}

// BackupRecords holds the records of one item in a backup.
type BackupRecords struct {
	ClusterID string `json:"cluster_id"` // of the backup
	Of        string `json:"of" audit:"kept"`
	Records   []byte `json:"records"`       // secrets are encrypted
	MAC       []byte `json:"mac,omitempty"` // the backup's MAC for the records
	// AllowUnauthenticated accepts a MAC whose encryption key the store no longer has, as if there were none.
	AllowUnauthenticated bool `json:"allow_unauthenticated,omitempty" audit:"kept"`
	DryRun               bool `json:"dry_run,omitempty" audit:"kept"`
}

// ToForget names a deleted user or account.
type ToForget struct {
	Of     string `json:"of" audit:"kept"`
	DryRun bool   `json:"dry_run,omitempty" audit:"kept"`
}

// Forgotten describes what was removed from the history.
type Forgotten struct {
	Changes int      `json:"changes"` // changes about the user or account, or made by it
	Stays   []string `json:"stays"`   // the data that remains elsewhere
}

// Undone is the result of an undo or restore.
type Undone struct {
	Changes  []PastChange `json:"changes"` // the undone changes, without their effects
	Effects  []Effect     `json:"effects"`
	More     int          `json:"more,omitempty"` // effects that are not listed
	Stays    []string     `json:"stays,omitempty"`
	InTheWay []string     `json:"in_the_way,omitempty"`
	// Disabled lists the access key ids, and the user of a SCIM token, that [ChangesToUndo.EnableSecrets] would keep enabled.
	Disabled []string `json:"disabled,omitempty"`
	// Overlapping lists the request ids of later quarantines, and of their undos, that must be undone together with the changes.
	Overlapping []string `json:"overlapping,omitempty"`
	// RecordedAs lists the ids that the history has for this undo or restore, oldest first. A dry run has none.
	RecordedAs []string `json:"recorded_as,omitempty"`
}
