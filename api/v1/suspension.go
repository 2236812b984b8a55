package v1

import "github.com/doorward/doorward/iam"

var (
	CheckDirectory = Call[DirectoryConfirmation, DirectoryReport]{route("POST /v1/identity-providers/ldap/check", "iam:UpdateUser",
		"run the [directory check](suspensions.md#mass-suspensions) now, and list the users whose suspension is held back; `confirm` suspends them if they are at most that many")}
	RelinkUsers = Call[UsersToRelink, Relinked]{route("POST /v1/identity-providers/ldap/relink", "iam:CreateAccessKey",
		"[relink](suspensions.md#relink-users) one `user`, or `all` users who were active at `since` (default: a day ago), to the LDAP entries that now have their names; `dry_run` changes nothing. With `all`, repeat the call with the returned `marker` until there is none")}
	PreviewSuspensions = Call[SuspendingChange, SuspensionPreview]{question("POST /v1/suspensions/preview", "doorward:ListServiceAccounts",
		"list the service accounts that would be [suspended](suspensions.md) by deleting a `role` or a `provider`, or by giving a `role` the trust policy `trust`")}
)

// Suspension describes why the store has made an SSO or LDAP user inactive.
type Suspension struct {
	Cause  string `json:"cause"`           // a code, such as entry-missing
	Reason string `json:"reason"`          // the cause in words
	Since  string `json:"since,omitempty"` // empty if the time was not recorded
	Remedy string `json:"remedy"`          // how to lift the suspension
}

// String returns the time and the reason, or "" for nil.
func (s *Suspension) String() string {
	switch {
	case s == nil:
		return ""
	case s.Since == "":
		return "because " + s.Reason
	}
	return "since " + s.Since + ", because " + s.Reason
}

// DirectoryConfirmation is the number of held-back suspensions that a check can apply.
type DirectoryConfirmation struct {
	Confirm int `json:"confirm,omitempty" audit:"kept"`
}

// DirectoryReport is the result of a directory check.
type DirectoryReport struct {
	Users     int `json:"users"`
	Suspended int `json:"suspended"` // by this check
	Resumed   int `json:"resumed"`
	Held      int `json:"held"`
	// HeldUsers are the first 1,000 of the held-back users, without those that the caller is denied to list.
	HeldUsers []HeldUser `json:"held_users"`
	Problems  []string   `json:"problems"`
}

// HeldUser is a user whose suspension waits for an operator.
type HeldUser struct {
	User   string `json:"user"`
	Cause  string `json:"cause"`
	Reason string `json:"reason"`
	// Deadline is when the user will be suspended anyway. It is empty if that has happened.
	Deadline string `json:"deadline,omitempty"`
}

// UsersToRelink selects LDAP users.
type UsersToRelink struct {
	User   string `json:"user,omitempty" audit:"kept"`
	All    bool   `json:"all,omitempty" audit:"kept"`
	Since  Time   `json:"since,omitzero" audit:"kept"`
	DryRun bool   `json:"dry_run,omitempty" audit:"kept"`
	Marker string `json:"marker,omitempty" audit:"kept"`
}

// Relinked lists the users whose name belongs to another entry.
type Relinked struct {
	Users  []RelinkedUser `json:"users"`
	Marker string         `json:"marker,omitempty"`
}

// RelinkedUser is a user with its new entry.
type RelinkedUser struct {
	User       string `json:"user"`
	DN         string `json:"dn"`
	Skipped    string `json:"skipped,omitempty"` // why the user is not relinked
	HomeFolder string `json:"home_folder,omitempty"`
	// InterimHomeFolder has the files that the entry wrote before it was relinked.
	InterimHomeFolder string `json:"interim_home_folder,omitempty"`
	// Suspension is set if the user is suspended. The user may then have left, and the entry be a successor's.
	Suspension *Suspension `json:"suspension,omitempty"`
}

// SuspendingChange is the deletion of a role or provider, or a new trust policy for a role.
type SuspendingChange struct {
	Role     string  `json:"role,omitempty" audit:"kept"`
	Trust    string  `json:"trust,omitempty" audit:"kept"`
	Provider iam.ARN `json:"provider,omitempty" audit:"kept"`
}

// SuspensionPreview has the number of service accounts and links that a change suspends, and the first 1,000 of them.
type SuspensionPreview struct {
	Count           int                       `json:"count"`
	ServiceAccounts []SuspendedServiceAccount `json:"service_accounts"`
}

// SuspendedServiceAccount is a service account or link with its user.
type SuspendedServiceAccount struct {
	ID   iam.AccessKeyID `json:"access_key_id"`
	User string          `json:"user"`
}
