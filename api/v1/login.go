package v1

import (
	"github.com/doorward/doorward/iam"
)

var (
	RevokeOwnSession = Call[None, Done]{route("DELETE /v1/caller/session", "",
		"revoke the session that signs the call, and the sessions that it started")}
	TrySignIn = Call[SignInAttempt, SignInTrial]{question("POST /v1/identity-providers/{provider}/test", "iam:GetOpenIDConnectProvider",
		"finish a sign-in as a test, with the fields of `/v1/sign-in/finish`. The response contains the token's claims and why each role is or is not granted, but no token", ProviderARN)}
)

// SignInTrial is the result of a test sign-in with an identity provider.
type SignInTrial struct {
	Name       string         `json:"name"`
	Claims     map[string]any `json:"claims"`
	Omitted    []string       `json:"omitted_claims,omitempty"` // claims that the provider left out because they are too long
	Roles      []RoleTrial    `json:"roles"`                    // the roles whose trust policies name the provider
	Incomplete bool           `json:"incomplete,omitempty"`     // there are further roles, which the caller is not allowed to read
}

// RoleTrial reports whether a token can assume a role, and why.
type RoleTrial struct {
	ARN     iam.ARN `json:"arn"`
	Granted bool    `json:"granted"`
	Reason  string  `json:"reason"`

	Mappings []SSOMapping `json:"mappings,omitempty"` // that the token matches
}
