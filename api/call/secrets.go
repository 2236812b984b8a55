package call

import (
	"bytes"
	"crypto/subtle"
	"maps"
	"slices"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// checkSecrets adds to a command's result which keys keep their sessions, and the steps that revoke the sessions of the others.
func (c *Call) checkSecrets(checked *checkResult, after *state.View) {
	disabled := map[iam.AccountID][]iam.SecretID{} // has each account with a changed key
	for i := range checked.changes {
		was, ok := c.View.AccessKey(changedKey(&checked.changes[i]))
		if !ok {
			continue
		}
		account := was.Owner.Account
		secrets := disabled[account]
		if is, ok := after.AccessKey(was.ID); ok && ancestry.IsDisabled(after, is) {
			secrets = append(secrets, iam.SecretID{Account: account, User: ancestry.HolderOfOwner(after, is.Owner).User})
		}
		disabled[account] = secrets
	}
	for _, account := range slices.Sorted(maps.Keys(disabled)) {
		checked.implied = append(checked.implied, settle.RevokeRetired(account, disabled[account]...))
	}
	checked.spared = c.findSpared(after, checked.changes)
}

// findSpared returns the keys for [iam.Guarded.Spared].
func (c *Call) findSpared(after *state.View, changes []iam.Change) (ids []iam.AccessKeyID) {
	for was := range c.removedSecrets(after, changes) {
		switch is := ancestry.FindKey(after, ancestry.AsIssuer(c.View, was)); {
		case is == nil && c.KeepsSessions && !was.Password:
			ids = append(ids, was.ID)
		case is != nil && c.haveSameSecret(was, is):
			ids = append(ids, was.ID, is.ID)
		}
	}
	return slices.Compact(ids)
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

// FinishRevocations revokes the sessions that an interrupted or concurrent call has left of the account's retired secrets, and of
// the given disabled users. A call that can repeat a revocation without a command needs it.
func (c *Call) FinishRevocations(disabled ...iam.Ref) error {
	defer c.RenewTimeout()()
	steps := []settle.Step{settle.RevokeRetired(c.Caller.Account)}
	if len(disabled) > 0 {
		steps = append(steps, settle.RejectedOf(c.Node.Store.View(), disabled))
	}
	err := c.Node.Run(c.Context, steps...)
	c.settledAt = c.Node.Store.View().Index()
	return err
}
