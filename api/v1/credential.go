package v1

import "github.com/doorward/doorward/iam"

// Credential describes an access key of the caller's account as it is now.
type Credential struct {
	ID    iam.AccessKeyID `json:"access_key_id"`
	Kind  string          `json:"kind"`  // access key, service account, link or session; access key if nothing more is known
	Owner string          `json:"owner"` // user/NAME, role/NAME, federated-user/NAME or root
	State CredentialState `json:"state"`
	// Restricted is set if a session policy or the policy of a service account limits the credential.
	Restricted bool `json:"restricted,omitempty"`
}

// CredentialState reports whether gateways accept a credential, and if not, why.
type CredentialState string

// The states of a credential.
const (
	CredentialActive          CredentialState = "active"
	CredentialExpired         CredentialState = "expired"
	CredentialDisabled        CredentialState = "disabled"
	CredentialQuarantined     CredentialState = "quarantined"
	CredentialUserDisabled    CredentialState = "user disabled"
	CredentialUserSuspended   CredentialState = "user suspended"
	CredentialAccountDisabled CredentialState = "account disabled"
	CredentialDeleted         CredentialState = "deleted" // or its owner is; the store also deletes revoked and expired sessions
)
