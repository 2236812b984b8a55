package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/doorward/doorward/internal/printable"
)

// Top-level commands that work within an account, and other top-level commands that call a store.
var (
	accountCommands = strings.Fields("user group role policy access-key service-account session oidc ldap explain simulate access refused export import apply history")
	storeCommands   = strings.Fields("account bucket settings cluster sidecars audit whoami")
)

// recordTargetFlags records the flags that select the store, the profile and the account.
func (a *app) recordTargetFlags(flags *pflag.FlagSet) {
	a.chosen = nil
	for _, name := range []string{"endpoint", "use-context", "profile", "ca-bundle", "account"} {
		if f := flags.Lookup(name); f != nil && f.Changed {
			a.chosen = append(a.chosen, "--"+name+" "+printable.ShellWord(f.Value.String()))
		}
	}
}

// suggestedCommand matches a command that a message suggests: in backticks, or after a colon at the end of
// the message.
var suggestedCommand = regexp.MustCompile("[`]doorward [^`]+|: doorward [a-z].*$")

// withTargetFlags appends the recorded flags to the commands that a message suggests. Without the flags,
// those commands would call another store or account.
func (a *app) withTargetFlags(message string) string {
	if len(a.chosen) == 0 {
		return message
	}
	return suggestedCommand.ReplaceAllStringFunc(message, func(command string) string {
		_, words, _ := strings.Cut(command, "doorward ")
		first, _, _ := strings.Cut(words, " ")
		inAccount := slices.Contains(accountCommands, first)
		if !inAccount && !slices.Contains(storeCommands, first) || strings.HasPrefix(words, "policy lint") || strings.Contains(words, "--help") {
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
