package ancestry

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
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

// IsSuspendedEarly reports whether a clock that was ahead has suspended a user whose sign-in is still recent.
func IsSuspendedEarly(v *state.View, u *iam.User, now iam.Time) bool {
	return u.SuspendedFor() == iam.SignInTooOld && now < u.SuspendedSince() && now < SignInExpiry(v, u)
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

// ClaimsOf returns the known claims of an SSO user's last sign-in. The subject is always known.
func ClaimsOf(u *iam.User) []iam.Claim {
	if slices.ContainsFunc(u.Claims, func(c iam.Claim) bool { return c.Name == "sub" }) {
		return u.Claims
	}
	return append(slices.Clip(u.Claims), iam.Claim{Name: "sub", Values: []string{u.Person.Subject}})
}

// FindUndecidedClaim returns a claim whose condition in a trust policy the user's known claims do not decide, or "".
func FindUndecidedClaim(u *iam.User, trust *policy.Document) string {
	hasVariable := func(value policy.Text) bool { return strings.Contains(value.Value, "${") }
	for _, statement := range trust.Statements {
		for _, condition := range statement.Conditions {
			name, isClaim := policy.ClaimOf(condition.Key.Value, u.Person.Provider)
			isKnown := slices.ContainsFunc(ClaimsOf(u), func(c iam.Claim) bool { return strings.EqualFold(c.Name, name) })
			if isClaim && (!isKnown || slices.ContainsFunc(condition.Values, hasVariable)) {
				return name
			}
		}
	}
	return ""
}

// SignInID returns the [iam.Issuer.User] of the sign-ins of an SSO user, or else of an LDAP name. It is a digest, because an ancestry can
// outlast the erasure of that user.
func SignInID(person iam.Person, ldapName string) iam.UniqueID {
	id := person.Provider + "\n" + person.Subject
	if person.Provider == "" {
		id = iam.IdentifierOfLDAPName(ldapName)
	}
	return iam.UniqueID(iam.DigestOf(id)[:32])
}

// SignInIDOf returns the [SignInID] of a session, or "" if the session is not a sign-in.
func SignInIDOf(s *iam.Session) iam.UniqueID {
	h := HolderOf(s)
	if s.Issuer != "" || h.User != "" || h.Person.Provider == "" && h.DN == "" {
		return ""
	}
	return SignInID(h.Person, s.Name)
}
