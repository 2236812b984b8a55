package ancestry

import (
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// DefaultSignInAge is the default of max_sign_in_age, in seconds. It is longer than most vacations.
const DefaultSignInAge = 30 * 24 * 3600

// SignInExpiry returns when an SSO user's keys expire unless the user signs in again.
func SignInExpiry(v *state.View, u *iam.User) iam.Time {
	return u.SignedIn + 1000*iam.Time(iam.Or(v.Settings().MaxSignInAge, DefaultSignInAge))
}

// ProviderTags returns the tags that record a shadow user's provider and source identity.
func ProviderTags(u *iam.User) []iam.Tag {
	provider := iam.Provider{Account: u.Account, URL: u.Person.Provider}
	return []iam.Tag{{Key: iam.ProviderTag, Value: string(provider.ARN())}, {Key: iam.SourceIdentityTag, Value: u.Person.Provider + ":" + u.Person.Subject}}
}

// IsPOSIXWithdrawn reports whether a provider can no longer assign the ids of a sign-in.
func IsPOSIXWithdrawn(v *state.View, account iam.AccountID, provider string, ids *iam.POSIX) bool {
	if ids == nil {
		return false
	}
	if a, ok := v.Account(account); ok && !a.POSIX.Allows(ids) {
		return true
	}
	p, ok := v.Provider(account, provider)
	return !ok || p.POSIX == nil || !p.POSIX.Range.Allows(ids)
}

// hasWithdrawnPOSIX reports whether a session has ids from a token that are no longer allowed.
func hasWithdrawnPOSIX(v *state.View, s *iam.Session) bool {
	provider := iam.ARN(s.Tag(iam.ProviderTag))
	if provider == "" {
		return false
	}
	_, url, _ := strings.Cut(provider.Resource(), "/")
	return IsPOSIXWithdrawn(v, s.Parent.Account, url, released.POSIX(s))
}
