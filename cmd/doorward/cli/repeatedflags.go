package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// quotableFlags are the flags whose values a warning can repeat. The value of any other flag may contain a secret.
var quotableFlags = strings.Fields("action resource bucket prefix policy user group role account profile expires output")

// warnOfRepeatedFlags warns of each flag that takes one value and has several, of which only the last counts.
func (a *app) warnOfRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing {
		return nil
	}
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	values := map[string]string{}
	return flags.ParseAll(a.Args, func(f *pflag.Flag, value string) error {
		earlier, isRepeated := values[f.Name]
		values[f.Name] = value
		switch _, isList := f.Value.(pflag.SliceValue); {
		case !isRepeated, isList, earlier == value:
		case slices.Contains(quotableFlags, f.Name):
			a.say("Warning: --%s takes one value, so %q is ignored.", f.Name, earlier)
		default:
			a.say("Warning: --%s takes one value, so the earlier one is ignored.", f.Name)
		}
		return nil
	})
}
