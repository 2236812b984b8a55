package call

import (
	"bytes"
	"crypto/subtle"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// revokeRetired returns the steps that revoke the sessions of the keys that changes disable, delete or give another secret. It covers
// what the state does not show: stores below [iam.SecretIndexLevel], and sessions without an ancestry.
func (c *Call) revokeRetired(after *state.View, changes []iam.Change) []settle.Step {
	if c.View.Level() >= iam.SecretIndexLevel && !hasUntracedSessions(c.View) {
		return nil
	}
	var retired []*iam.AccessKey
	for i := range changes {
		if was, ok := c.View.AccessKey(changedKey(&changes[i])); ok && c.isRetired(was, after) {
			retired = append(retired, was)
		}
	}
	if len(retired) == 0 {
		return nil
	}
	return []settle.Step{settle.RevokeStartedBy(c.View, retired)}
}

func hasUntracedSessions(v *state.View) bool {
	for range v.SessionsHeldBy([]string{""}) {
		return true
	}
	return false
}

// changedKey returns the ID of the access key or service account that a change writes or deletes, or "".
func changedKey(change *iam.Change) iam.AccessKeyID {
	switch {
	case change.AccessKey != nil:
		return change.AccessKey.ID
	case change.ServiceAccount != nil:
		return change.ServiceAccount.Key
	case change.Delete != nil && change.Delete.Table == iam.TableAccessKeys:
		return iam.AccessKeyID(change.Delete.Name)
	}
	return ""
}

// isRetired reports whether the secret of a key does not work after a command. A key that was disabled before counts too, so that
// repeating a call finishes its revocation.
func (c *Call) isRetired(was *iam.AccessKey, after *state.View) bool {
	is, exists := after.AccessKey(was.ID)
	if exists {
		return ancestry.IsDisabled(after, is) || !c.haveSameSecret(was, is)
	}
	u := ancestry.UserOf(c.View, was.Owner)
	switch {
	case u != nil && ancestry.UserOf(after, u.Ref()) == nil: // renamed, or deleted: see [settle.Implied]
		return false
	case was.Password:
		return !hasPassword(after, was.Owner) // a rename can change only the case of the name
	}
	return !c.KeepsSessions
}

// haveSameSecret compares the plaintext, because scripts set the same secret again on each run.
func (c *Call) haveSameSecret(was, is *iam.AccessKey) bool {
	if bytes.Equal(was.Secret, is.Secret) {
		return true
	}
	old, err := c.Node.Secrets.OpenSecret(was.ID, was.Secret)
	if err != nil {
		return false
	}
	present, err := c.Node.Secrets.OpenSecret(is.ID, is.Secret)
	return err == nil && subtle.ConstantTimeCompare(old, present) == 1
}

func hasPassword(v *state.View, user iam.Ref) bool {
	for k := range v.KeysOf(user) {
		if k.Password {
			return true
		}
	}
	return false
}
