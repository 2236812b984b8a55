package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/login"
)

// defaultLogin is the name of a login, its profile and its context, unless --profile sets another.
const defaultLogin = "doorward"

// runLogin is the remedy for a login without a session. Other programs show it, so it is part of the error.
const runLogin = "run doorward login --profile "

func (a *app) loginDir() (login.Dir, error) {
	state, err := a.stateDir()
	if err != nil {
		return "", errors.New("logins are saved in $XDG_STATE_HOME or $HOME, and neither is set")
	}
	return login.Dir(filepath.Join(state, "doorward", "logins")), nil
}

// loginArguments returns the arguments of a login's credential_process.
func loginArguments(name string) string { return "creds --login " + name }

// currentLogin returns the name of the login that the flags select. Without a flag, it is the profile of the context or of
// AWS_PROFILE, if that profile is a login.
func (a *app) currentLogin(dir login.Dir) string {
	contexts, _ := a.readContexts() // commands that need the contexts report the error
	if named := cmp.Or(a.profile, contexts.Contexts[a.useContext].Profile, a.useContext); named != "" {
		return named
	}
	for _, name := range []string{contexts.Contexts[cmp.Or(a.Getenv("DOORWARD_CONTEXT"), contexts.Current)].Profile, a.Getenv("AWS_PROFILE")} {
		if saved, _ := dir.Read(name); saved.Endpoint != "" {
			return name
		}
	}
	return defaultLogin
}

// loginClient returns a client of a login's store. It ignores the environment and the context, which may name another store.
func (a *app) loginClient(saved login.Saved, s login.Session) (*client.Client, error) {
	return client.New(client.Config{
		Endpoint: saved.Endpoint, CABundle: saved.CABundle, Timeout: a.timeout, NoWait: a.noWait, UserAgent: "doorward/" + buildVersion(),
		Credentials: client.Credentials{AccessKeyID: s.AccessKeyID, SecretAccessKey: s.SecretAccessKey, SessionToken: s.SessionToken},
	})
}

// loginSession returns the current session of a login. It only reads a file: it never prompts, and works while the store is down.
func (a *app) loginSession(name string) (client.Session, error) {
	dir, err := a.loginDir()
	if err != nil {
		return client.Session{}, err
	}
	saved, err := dir.Read(name)
	if err != nil {
		return client.Session{}, err
	}
	if len(saved.Sessions) == 0 {
		return client.Session{}, fmt.Errorf("not logged in: %s%s", runLogin, name)
	}
	s := saved.Sessions[0]
	if !s.Expires.After(time.Now()) {
		return client.Session{}, fmt.Errorf("the session expired at %s: %s%s", s.Expires.Local().Format(time.DateTime), runLogin, name)
	}
	a.warnWorldReadable(dir.File(name))
	return client.Session{AccessKeyID: s.AccessKeyID, SecretAccessKey: s.SecretAccessKey, SessionToken: s.SessionToken, Expiration: s.Expires.UTC().Format(time.RFC3339)}, nil
}

// loginHint returns the hint for an error that a new login fixes, and whether err is such an error.
func (a *app) loginHint(err error) (hint string, ok bool) {
	if _, failed := errors.AsType[*exec.ExitError](err); failed && errors.Is(err, client.ErrNoCredentials) {
		return "", true // the credential_process has printed the remedy
	}
	if !isSessionInvalid(err) {
		return "", false
	}
	dir, noDir := a.loginDir()
	if noDir != nil {
		return "", false
	}
	name := a.currentLogin(dir)
	if saved, _ := dir.Read(name); len(saved.Sessions) == 0 || saved.Sessions[0].AccessKeyID != a.signer.AccessKeyID {
		return "", false
	}
	return fmt.Sprintf("The session of this login has expired or was revoked. Run `doorward login --profile %s`.", name), true
}
