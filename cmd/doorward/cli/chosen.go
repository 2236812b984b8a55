package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/doorward/doorward/internal/printable"
)

// The first words of commands that work in an account, and of others that ask a store.
var (
	ofAccounts = strings.Fields("user group role policy access-key service-account session oidc ldap explain simulate access refused export import apply history")
	ofStores   = strings.Fields("account bucket settings cluster sidecars audit whoami")
)

// noteChosen remembers the flags that named store, profile and account.
func (a *app) noteChosen(flags *pflag.FlagSet) {
	a.chosen = nil
	for _, name := range []string{"endpoint", "use-context", "profile", "ca-bundle", "account"} {
		if f := flags.Lookup(name); f != nil && f.Changed {
			a.chosen = append(a.chosen, "--"+name+" "+printable.ShellWord(f.Value.String()))
		}
	}
}

// toRun is a command that a message tells people to run: in backticks, or after a colon at the end.
var toRun = regexp.MustCompile("[`]doorward [^`]+|: doorward [a-z].*$")

// withChosen adds these flags to the commands in a message, which would ask another store or account without them.
func (a *app) withChosen(message string) string {
	if len(a.chosen) == 0 {
		return message
	}
	return toRun.ReplaceAllStringFunc(message, func(command string) string {
		_, words, _ := strings.Cut(command, "doorward ")
		first, _, _ := strings.Cut(words, " ")
		inAccount := slices.Contains(ofAccounts, first)
		if !inAccount && !slices.Contains(ofStores, first) || strings.HasPrefix(words, "policy lint") || strings.Contains(words, "--help") {
			return command
		}
		for _, flag := range a.chosen {
			name, _, _ := strings.Cut(flag, " ")
			if (inAccount || name != "--account") && !strings.Contains(command, name) {
				command += " " + flag
			}
		}
		return command
	})
}
