package cli

import (
	"fmt"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// formatCredential returns a text such as "restricted service account AKIA… of user/alice, state: expired".
func formatCredential(c *v1.Credential) string {
	text := fmt.Sprintf("%s %s of %s, state: %s", c.Kind, c.ID, c.Owner, c.State)
	if c.Restricted {
		return "restricted " + text
	}
	return text
}

// describeSigner returns a suffix with the credential of a denied request. It is empty if the caller's name says as much.
func describeSigner(r *v1.RefusedRequest) string {
	switch c := r.Credential; {
	case r.AccessKey == "", c != nil && c.Owner == "user/"+string(c.ID) && c.State == v1.CredentialActive:
		return ""
	case c == nil:
		return fmt.Sprintf(" (access key %s)", r.AccessKey)
	case r.DeniedByOwnPolicy:
		return fmt.Sprintf(" (%s; denied by its own policy)", formatCredential(c))
	}
	return fmt.Sprintf(" (%s)", formatCredential(r.Credential))
}

// correctReason returns the reason of a denial. The recorded one is the S3 error, by which a disabled key does not exist.
func correctReason(r *v1.RefusedRequest) string {
	switch {
	case r.Code == sigv4.InvalidToken:
		return "the session has ended, or its token is wrong"
	case lacksLDAPPolicy(r):
		return strings.Replace(r.Reason, "session policy", "policy of the LDAP user", 1)
	case !strings.Contains(r.Reason, "does not exist in our records"):
		return r.Reason
	case r.Credential == nil:
		return "the access key is unknown or disabled"
	}
	return "the access key was rejected"
}

// lacksLDAPPolicy reports whether no policy allows a request of an LDAP session. Only such a session has session policies without
// being restricted.
func lacksLDAPPolicy(r *v1.RefusedRequest) bool {
	return r.Credential != nil && !r.Credential.Restricted && strings.HasPrefix(r.Reason, "no session policy allows")
}

// withState replaces the status Active if the key does not work. CSV retains its released values.
func (a *app) withState(status string, state v1.CredentialState) string {
	if a.output == outputCSV || !strings.HasPrefix(status, iam.Active.String()) || state == "" || state == v1.CredentialActive {
		return status
	}
	return string(state)
}
