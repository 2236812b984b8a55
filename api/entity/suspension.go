package entity

import (
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/printable"
)

// causes has the reason and the remedy of each cause of a suspension. {user} stands for the user's name in a shell.
var causes = map[iam.Cause]struct{ reason, remedy string }{
	iam.EntryDisabled: {"the LDAP account is disabled, locked or expired",
		"It ends at the first directory check after the account is enabled in the directory."},
	iam.EntryMissing: {"the LDAP directory does not return the user",
		"It ends at the first directory check that finds the same entry again."},
	iam.EntryReplaced: {"another LDAP entry has the user's name",
		"If that entry is the same person, run `doorward ldap relink {user}`. If it is a new person, run `doorward user delete {user} --cascade`."},
	iam.NoPolicy: {"no policy is mapped to the LDAP entry or its groups",
		"It ends at the first directory check after the user has a policy again."},
	iam.PolicyDetached: {"the last policy was detached from the LDAP entry or its groups",
		"It ends at the first directory check after the user has a policy again."},
	iam.Unconfirmed: {"the LDAP directory has not confirmed the user for 24 hours",
		"It ends at the first directory check that confirms the user. `doorward ldap check` shows what prevents that."},
	iam.DirectoryRemoved: {"no node has the LDAP settings",
		"It ends at the first directory check after the settings ldap.* are restored."},
	iam.NotStorable: {"the store rejects the policies or POSIX IDs of the LDAP entry",
		"It ends at the first directory check after the entry is corrected. `doorward ldap check` shows the error."},
	iam.NotTrusted: {"the role's trust policy rejects the claims of the last sign-in",
		"It ends within five minutes after the trust policy accepts these claims. If the policy tests other claims, the user must sign in with the role."},
	iam.ClaimMissing: {"the last sign-in lacks a claim that is mapped to groups",
		"It ends when the user signs in with a token that has the claim, or when the claim is no longer mapped."},
	iam.NoMappedGroup: {"no group of the last sign-in is mapped",
		"It ends when one of the user's groups is mapped, or when the user signs in with a mapped group."},
	iam.TooManyGroups: {"the last sign-in matches more than 1,000 groups",
		"It ends when fewer groups are mapped, or when the user signs in with fewer groups."},
	iam.GroupMissing: {"a program's token lacks one of the user's groups that has a Deny",
		"It ends when the user signs in to the console, or when a program presents a new token that has the group."},
	iam.ProviderRemoved: {"the identity provider was deleted, or its sign-in was disabled",
		"It ends within five minutes after the provider and its sign-in are restored."},
	iam.RoleDeleted: {"the role was deleted",
		"It ends when the deletion is undone, or when the user signs in with a new role of the same name."},
	iam.SignInTooOld: {"the last sign-in is older than max_sign_in_age",
		"It ends when the user signs in with the role."},
	iam.PersonDisabled: {"the same person is disabled as another user",
		"It ends when that user is enabled or no longer matches, and the person signs in."},
	"": {"of a cause that was not recorded",
		"It ends when the user signs in, or for an LDAP user at the first directory check that confirms the user."},
}

// SuspensionReason returns a cause in words.
func SuspensionReason(cause iam.Cause) string {
	if text, ok := causes[cause]; ok {
		return text.reason
	}
	return "of the cause " + string(cause)
}

// DescribeSuspension returns the suspension of a user, or nil if the user is nil or not suspended.
func DescribeSuspension(u *iam.User) *v1.Suspension {
	if u == nil || !u.Left {
		return nil
	}
	cause := u.SuspendedFor()
	x := &v1.Suspension{Cause: string(cause), Reason: SuspensionReason(cause), Remedy: strings.ReplaceAll(causes[cause].remedy, "{user}", printable.ShellWord(u.Name))}
	if cause == "" {
		x.Cause = "unknown"
	}
	if since := u.SuspendedSince(); since != 0 {
		x.Since = since.ISO()
	}
	return x
}

// SuspensionOfKey returns the suspension of the user who owns an access key or service account, or nil.
func SuspensionOfKey(v *state.View, k *iam.AccessKey) *v1.Suspension {
	return DescribeSuspension(ancestry.UserOf(v, k.Owner))
}
