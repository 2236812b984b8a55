package oidc

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Limits holds the claims by which an issuer restricts the sessions of a token. Sources: service authorization reference,
// sts:RoleAuthorizedByIdp; AWS Sign-In user guide, "Subject token claims".
type Limits struct {
	HasRoles    bool     // the token is limited to Roles, even if there are none
	Roles       []string // ARNs, without wildcards
	MaxDuration uint32   // seconds; zero: no limit
	SessionName string   // empty: the caller chooses
}

// The names of these claims, and the prefix of all claims that STS reads.
const (
	awsPrefix = "https://aws.amazon.com/"

	RolesClaim       = awsPrefix + "roles"
	DurationClaim    = awsPrefix + "session_duration"
	SessionNameClaim = awsPrefix + "role_session_name"
)

// The range of [DurationClaim], in seconds.
const minDuration, maxDuration = 900, 43200

// Limits parses these claims. An invalid claim is an error, because ignoring it would lift a restriction. A null claim is absent.
func (t *Token) Limits() (l Limits, err error) {
	for _, claim := range t.LeftOut() {
		if claim == RolesClaim || claim == DurationClaim || claim == SessionNameClaim {
			return Limits{}, fmt.Errorf("the claim %s is left out of the token, because it is too long", claim)
		}
	}
	l.HasRoles = t.Claims[RolesClaim] != nil
	for _, list := range t.Texts(RolesClaim) {
		for arn := range strings.SplitSeq(list, ";") {
			l.Roles = append(l.Roles, strings.TrimSpace(arn))
		}
	}
	if t.Claims[DurationClaim] != nil {
		seconds, err := strconv.ParseUint(strings.Join(t.Texts(DurationClaim), " "), 10, 32)
		if err != nil || seconds < minDuration || seconds > maxDuration {
			return Limits{}, fmt.Errorf("the claim %s is not a number of seconds between %d and %d", DurationClaim, minDuration, maxDuration)
		}
		l.MaxDuration = uint32(seconds)
	}
	if name := t.Claims[SessionNameClaim]; name != nil {
		if l.SessionName, _ = singleString(name); l.SessionName == "" {
			return Limits{}, fmt.Errorf("the claim %s is not a single string", SessionNameClaim)
		}
	}
	return l, nil
}

// AllowsRole reports whether the token can be exchanged for a session of a role.
func (l Limits) AllowsRole(arn string) bool { return !l.HasRoles || slices.Contains(l.Roles, arn) }

// knownClaims are the claims under awsPrefix that are honored, except for the flattened session tags.
var knownClaims = []string{tagsClaim, transitiveClaim, identityClaim, RolesClaim, DurationClaim, SessionNameClaim}

// UnknownClaims returns the sorted names of the claims that are addressed to AWS and have no effect here. The issuer may mean them
// as restrictions. The prefix is matched in any case, so that a misspelled claim is reported too.
func (t *Token) UnknownClaims() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.Claims)), func(claim string) bool {
		return !strings.HasPrefix(strings.ToLower(claim), awsPrefix) || slices.Contains(knownClaims, claim) || strings.HasPrefix(claim, tagPrefix)
	})
}
