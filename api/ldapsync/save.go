package ldapsync

import (
	"context"
	"errors"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// saveShadowUser updates a shadow user on behalf of the store. It does not recreate a user that was deleted concurrently.
func saveShadowUser(ctx context.Context, n *call.Node, u iam.User) (err error) {
	for range saveAttempts {
		v := n.Store.View()
		if now, ok := v.User(u.Account, u.Name); !ok || now.ID != u.ID {
			return nil
		}
		seen := call.Parts(v, []authz.Record{{Table: iam.TableUsers, Account: u.Account, Name: u.Name}})
		err = proposeAsStore(ctx, n, v, iam.Guarded{Parts: seen, Command: iam.KeepPerson{User: u}})
		if !errors.Is(err, &iam.Error{Code: iam.ConcurrentModification}) {
			break
		}
	}
	return err
}

// saveAttempts is the maximum number of attempts to save a user that is being changed concurrently.
const saveAttempts = 5

// proposeAsStore proposes a command on behalf of the store itself.
func proposeAsStore(ctx context.Context, n *call.Node, v *state.View, c iam.Command) error {
	result, err := n.Store.Propose(ctx, iam.Envelope{Command: c, Actor: v.Store().Account.Root(), Time: iam.At(n.Now())})
	if err == nil && result.Err != nil {
		return result.Err
	}
	return err
}
