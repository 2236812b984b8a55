package store

import (
	"context"
	"log/slog"
	"time"

	"github.com/doorward/doorward/api"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
)

const (
	// peopleEvery is how often the leader asks the directory for the owners of service accounts.
	peopleEvery = 10 * time.Minute
	// peopleGrace is how long their rights last while the directory cannot be asked.
	peopleGrace = 24 * time.Hour
)

// keepPeople has the users that stand for people of a directory follow it, and those of identity
// providers end some time after the last sign-in.
func keepPeople(ctx context.Context, node *cluster.Node, server *api.Server, log *slog.Logger) {
	tick := time.NewTicker(peopleEvery)
	defer tick.Stop()
	heard := map[iam.AccountID]time.Time{} // when the directory of an account answered last
	for ctx.Err() == nil {
		if status := node.Status().Log; status.Leader != status.ID || status.ID == "" {
			clear(heard)
		} else if err := server.ReviewSignIns(ctx); err != nil && ctx.Err() == nil {
			log.Warn("cannot disable users who no longer sign in", "error", err)
		} else {
			reviewPeople(ctx, server, heard, log)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// reviewPeople asks each directory. One that does not answer takes nothing from the people of others.
func reviewPeople(ctx context.Context, server *api.Server, heard map[iam.AccountID]time.Time, log *slog.Logger) {
	for _, account := range server.DirectoryAccounts() {
		if heard[account].IsZero() {
			heard[account] = time.Now()
		}
		err := server.ReviewPeople(ctx, account, time.Since(heard[account]) > peopleGrace)
		if err == nil {
			heard[account] = time.Now()
		} else if ctx.Err() == nil {
			log.Warn("LDAP directory is unreachable", "account", string(account), "error", err)
		}
	}
}
