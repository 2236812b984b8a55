package v1

import (
	"github.com/doorward/doorward/iam"
)

var (
	ListSessions = Call[None, Sessions]{list("GET /v1/sessions", "doorward:ListSessions",
		"list the sessions of `?user=` or `?role=`, or all; a user's own sessions are followed by the user's sessions in the roles of any account; "+
			"accepts `search`, which also matches user and role when listing all sessions", OfUser, OfRole)}
	RevokeSession = Call[None, Done]{route("DELETE /v1/sessions/{key}", "doorward:RevokeSessions",
		"revoke one session", AccessKeyID)}
	RevokeSessions = Call[SessionsToRevoke, Done]{route("POST /v1/sessions/revoke", "doorward:RevokeSessions",
		"revoke the sessions of a `user` or `role`, `issued_before` a time")}
	ListSignIn = Call[None, SignInWays]{route("GET /v1/sign-in", "",
		"list the console's sign-in methods other than access keys: `directory` for LDAP, and `providers`; `?account=` lists those of another account. This call and the next two are not signed", OfAccount)}
	StartSignIn = Call[SignInAttempt, SignInAddress]{question("POST /v1/sign-in/start", "",
		"return the URL at which a browser signs in with a `provider`: `redirect_uri`, `state`, `nonce`, `code_challenge`, and optionally `reauthenticate`")}
	FinishSignIn = Call[SignInAttempt, SignedIn]{question("POST /v1/sign-in/finish", "",
		"redeem the provider's authorization code: `code`, `code_verifier`, `nonce`, `redirect_uri`. The response contains the identity token and the roles that it can assume")}
)

// IssuedSession is a session as the store lists it, without its secrets.
type IssuedSession struct {
	ID             iam.AccessKeyID `json:"access_key_id"`
	Kind           string          `json:"kind"` // self, role, token or federated
	Parent         iam.ARN         `json:"parent"`
	Name           string          `json:"name,omitempty"`
	Policies       []string        `json:"policies,omitempty"`
	PolicyARNs     []iam.ARN       `json:"policy_arns,omitempty"`
	Tags           []Tag           `json:"tags,omitempty"`
	SourceIdentity string          `json:"source_identity,omitempty"`
	Issuer         iam.AccessKeyID `json:"issuer"`
	Issued         string          `json:"issued"`
	Expires        string          `json:"expires"`
	// AssumedBy is who started the session of a role: an ARN, only the ID of another account, or the subject of a token or the DN of
	// an LDAP user. It is empty if that is not recorded.
	AssumedBy string `json:"assumed_by,omitempty"`
}

// Sessions is a page of sessions.
type Sessions struct {
	Sessions []IssuedSession `json:"sessions"`
	Page
}

func (p Sessions) Items() []IssuedSession { return p.Sessions }

// SessionsToRevoke selects the sessions of a user or role that were issued before a time. Zero means now.
type SessionsToRevoke struct {
	User         string `json:"user,omitempty" audit:"kept"`
	Role         string `json:"role,omitempty" audit:"kept"`
	IssuedBefore Time   `json:"issued_before,omitzero" audit:"kept"`
}

// SignInWays lists the console's sign-in methods other than access keys.
type SignInWays struct {
	Directory bool        `json:"directory"` // LDAP user names and passwords
	Providers []SignInWay `json:"providers"`
}

// SignInWay is an identity provider with which users sign in.
type SignInWay struct {
	ARN  iam.ARN `json:"arn"`
	Name string  `json:"name"`
}

// SignInAttempt holds a browser's parameters for one sign-in with a provider. The names are those of OpenID Connect.
type SignInAttempt struct {
	Provider  iam.ARN `json:"provider"`
	Redirect  string  `json:"redirect_uri"`
	State     string  `json:"state,omitempty"`
	Nonce     string  `json:"nonce"`
	Challenge string  `json:"code_challenge,omitempty"`
	Verifier  string  `json:"code_verifier,omitempty"`
	Code      string  `json:"code,omitempty"`

	Reauthenticate bool `json:"reauthenticate,omitempty"` // start requests a new authentication, and finish checks the claim auth_time
}

// SignInAddress is where a browser signs in.
type SignInAddress struct {
	Location string `json:"location"`
}

// SignedIn holds a user's identity token and the roles that it can assume.
type SignedIn struct {
	Token string    `json:"token"` // for AssumeRoleWithWebIdentity: the ID token and, after a tilde, the encrypted claims from UserInfo
	Name  string    `json:"name"`  // the user's name, valid as a session name
	Roles []iam.ARN `json:"roles"`

	SignOut string `json:"sign_out_url,omitempty"` // where the browser ends its session at the provider, if the provider is configured for that
}
