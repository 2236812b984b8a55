package accounts

import (
	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/settle"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// ReplaceRootKey replaces all access keys of a tenant's root user by a new one. It acts in that account, so that the tenant's audit
// log has the call.
func ReplaceRootKey(c *call.Call) (*v1.NewRootKey, error) {
	a, err := c.AccountNamed(c.Form["Account"])
	if err != nil {
		return nil, err
	}
	if a.ID == c.View.Store().Account {
		return nil, iam.Errorf(iam.UnmodifiableEntity, "The first account is the operator's account. Replace its root key with `doorward operator root-access-key`.")
	}
	if err := c.EnterAccount(a.ID); err != nil {
		return nil, err
	}
	root := iam.Ref{Account: a.ID, Kind: iam.KindRoot}
	key, secret, err := entity.NewAccessKey(c, root)
	if err != nil {
		return nil, err
	}
	answer := &v1.NewRootKey{Account: a.ID, Key: key.ID, Secret: secret, Replaced: []iam.AccessKeyID{}}
	c.Token = ""                             // a retry generates another secret
	for isFirst := true; ; isFirst = false { // until they are deleted, the old keys can create others
		var batch iam.Batch
		for old := range c.View.KeysOf(root) {
			if old.ID != key.ID {
				batch.Commands = append(batch.Commands, iam.DeleteAccessKey{Owner: root, Key: old.ID})
				answer.Replaced = append(answer.Replaced, old.ID)
			}
		}
		if isFirst {
			batch.Commands = append(batch.Commands, iam.CreateAccessKey{Key: key})
		}
		if len(batch.Commands) == 0 {
			break
		}
		if err := c.Propose(batch); err != nil {
			return nil, err
		}
	}
	return answer, c.FollowUp(settle.RevokeSessions(func(v *state.View, s *iam.Session) bool {
		return s.Issuer != "" && ancestry.HolderOf(s) == iam.Holder{Account: a.ID} // the root user is also the parent of LDAP sessions
	}))
}
