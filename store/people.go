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
	// ownerReviewInterval is how often the leader looks up the owners of service accounts in the LDAP directory.
	ownerReviewInterval = 10 * time.Minute
	// directoryGracePeriod is how long their permissions remain valid while the directory is unreachable.
	directoryGracePeriod = 24 * time.Hour
)

// syncFederatedUsers synchronizes LDAP users with their directory, and disables SSO users some time
// after their last sign-in.
func syncFederatedUsers(ctx context.Context, node *cluster.Node, server *api.Server, log *slog.Logger) {
	tick := time.NewTicker(ownerReviewInterval)
	defer tick.Stop()
	heard := map[iam.AccountID]time.Time{} // when each account's directory last responded
	for ctx.Err() == nil {
		if status := node.Status().Log; status.Leader != status.ID || status.ID == "" {
			clear(heard)
		} else {
			if err := server.ReviewSignIns(ctx); err != nil && ctx.Err() == nil {
				log.Warn("cannot disable users who no longer sign in", "error", err)
			}
			reviewDirectories(ctx, server, heard, log)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// reviewDirectories queries each account's directory. An unreachable directory does not affect the users of other directories.
func reviewDirectories(ctx context.Context, server *api.Server, heard map[iam.AccountID]time.Time, log *slog.Logger) {
	for _, account := range server.DirectoryAccounts() {
		if heard[account].IsZero() {
			heard[account] = time.Now()
		}
		err := server.ReviewPeople(ctx, account, time.Since(heard[account]) > directoryGracePeriod)
		if err == nil {
			heard[account] = time.Now()
		} else if ctx.Err() == nil {
			log.Warn("LDAP directory is unreachable", "account", string(account), "error", err)
		}
	}
}
