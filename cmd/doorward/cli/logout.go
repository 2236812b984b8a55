package cli

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cmd/doorward/login"
	"github.com/doorward/doorward/iam"
)

func newLogout(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "Revoke the session of a login, and delete it from this machine",
		Long: `Revoke the sessions that the login of --profile, or else the current login, has received on
this machine, and the role sessions that they started. The profile and the context remain for
the next login.`,
		Example: `  doorward logout
  doorward logout --profile physics`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			dir, err := a.loginDir()
			if err != nil {
				return err
			}
			return a.logOut(cmd.Context(), dir, a.currentLogin(dir))
		},
	}
}

// logOut deletes a session only after the store has revoked it, so that a logout that fails can be repeated.
func (a *app) logOut(ctx context.Context, dir login.Dir, name string) error {
	saved, err := dir.Read(name)
	if err != nil {
		return err
	}
	if len(saved.Sessions) == 0 {
		a.say("profile %s is not logged in", name)
		return nil
	}
	for _, session := range saved.Sessions {
		if err := a.revokeLogin(ctx, saved, session); err != nil {
			return withHint(err, "The session is valid until %s. Run the command again, or delete %s to remove the session from this machine only.",
				session.Expires.Local().Format(time.DateTime), dir.File(name))
		}
	}
	err = dir.Locked(func() error {
		current, err := dir.Read(name) // a concurrent login may have added a session
		if err != nil {
			return err
		}
		current.Sessions = slices.DeleteFunc(current.Sessions, func(s login.Session) bool {
			return slices.ContainsFunc(saved.Sessions, func(revoked login.Session) bool { return revoked.AccessKeyID == s.AccessKeyID })
		})
		return dir.Write(name, current)
	})
	if err == nil {
		a.say("profile %s logged out", name)
	}
	return err
}

// revokeLogin revokes a session. It is not an error if the session has expired or is already revoked.
func (a *app) revokeLogin(ctx context.Context, saved login.Saved, session login.Session) error {
	if !session.Expires.After(time.Now()) {
		return nil
	}
	c, err := a.loginClient(saved, session)
	if err != nil {
		return err
	}
	meta, err := client.Change(ctx, c, v1.RevokeOwnSession, v1.None{})
	if isSessionInvalid(err) {
		return nil
	}
	a.warnBehind(meta.Fence)
	return err
}

func isSessionInvalid(err error) bool {
	return errors.Is(err, &client.Error{Code: iam.InvalidClientTokenID}) || errors.Is(err, &client.Error{Code: iam.ExpiredToken})
}
