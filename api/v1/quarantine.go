package v1

import "github.com/doorward/doorward/iam"

// QuarantineKey is the source of `doorward access-key quarantine`.
var QuarantineKey = Call[KeyToQuarantine, Quarantine]{route("POST /v1/access-keys/{key}/quarantine", "iam:UpdateUser",
	"[quarantine](credentials.md#quarantine) an access key or session that has leaked: disable it, and every credential that it issued `since` a time. The name of an LDAP or SSO user stands for that user's sign-ins; if a key has the same ID, that needs `sign_ins`. The credentials of other users need `other_users`. With `dry_run`, nothing is changed. With `review`, the response also lists the changes that these credentials made. The operator needs no account header for the key of a tenant", AccessKeyID)}

// DerivedFrom selects the audit records that a key or session signed, or a credential that it issued.
var DerivedFrom = Text{Name: "derived_from", Max: 128, Audited: true}

// KeyToQuarantine holds the options of a quarantine.
type KeyToQuarantine struct {
	Since      Time `json:"since,omitzero" audit:"kept"` // zero: any time
	OtherUsers bool `json:"other_users,omitempty" audit:"kept"`
	DryRun     bool `json:"dry_run,omitempty" audit:"kept"`
	Review     bool `json:"review,omitempty" audit:"kept"`
	// SignIns selects the sign-ins of the LDAP or SSO user with the name, even if a key has that ID.
	SignIns bool `json:"sign_ins,omitempty" audit:"kept"`
	// ListOnly makes a dry run list what the key has issued, even if the quarantine would lock out the caller. It enters no other account.
	ListOnly bool `json:"list_only,omitempty" audit:"kept"`
}

// Quarantine lists the leaked credential and those that it issued, as far as they still worked or could be enabled.
type Quarantine struct {
	User        string              `json:"user,omitempty"` // of the leaked credential
	Credentials []DerivedCredential `json:"credentials"`    // the first 1,000: those that still work come first
	Ended       int                 `json:"ended"`
	Unconfirmed int                 `json:"unconfirmed"`
	Left        int                 `json:"left"`
	// Untraced counts the keys of other users whose issuer is unknown, because they were created before cluster version 13.
	Untraced int `json:"untraced,omitempty"`
	// SignIns is set if the name stood for the sign-ins of an LDAP or SSO user.
	SignIns bool `json:"sign_ins,omitempty"`
	// Account is set if the operator's call has entered the account of the key by itself.
	Account iam.AccountID `json:"account,omitempty"`
	Notes   []string      `json:"notes,omitempty"` // what the quarantine cannot know or guarantee
	Review  *KeyReview    `json:"review,omitempty"`
}

// KeyReview is what a key and the credentials that it issued have done, as far as the caller can read the audit log.
type KeyReview struct {
	Changes []AccountRecord `json:"changes"` // oldest first; null if the audit log could not be read
	// Keys are the credentials whose object accesses belong to the review. A gateway finds those with [SearchAccessLog], from Since on.
	Keys    []iam.AccessKeyID `json:"access_keys"`
	Since   string            `json:"since"`
	Missing []string          `json:"missing"` // what could not be read, and why
}

// The kinds of credential.
const (
	KindAccessKey      = "access key"
	KindServiceAccount = "service account"
	KindLink           = "link"
	KindSession        = "session"
	KindSCIMToken      = "SCIM token"
	KindJoinToken      = "join token" // that is unused
	KindNode           = "node"
	KindSidecar        = "sidecar or gateway"
)

// DerivedCredential is a credential within the reach of a quarantine.
type DerivedCredential struct {
	ID      iam.AccessKeyID `json:"access_key_id,omitempty"` // only the operator sees that of another account
	Kind    string          `json:"kind"`                    // such as [KindAccessKey]
	Account iam.AccountID   `json:"account"`
	User    string          `json:"user,omitempty"`
	Issued  string          `json:"issued"`
	Outcome string          `json:"outcome"`          // ended, unconfirmed, left or kept
	Reason  string          `json:"reason,omitempty"` // why it was left, or why it is included although its issuer is unknown
	Name    string          `json:"name,omitempty"`   // the ID of a join token, or the name of a member
	Remedy  string          `json:"remedy,omitempty"` // the command that ends a credential that was left
}

// The outcomes of a [DerivedCredential].
const (
	OutcomeEnded       = "ended"       // disabled or revoked; in a dry run, it would be
	OutcomeUnconfirmed = "unconfirmed" // it belongs to another user or is a SCIM token, and the call did not have other_users
	OutcomeLeft        = "left"        // the caller cannot revoke it
	OutcomeKept        = "kept"        // it signed the call, and replaces the leaked key of the same user
)
