package cli

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// checkRepeatedFlags rejects a flag that takes one value and has several. Only the output format can be overridden, as a shell alias
// needs. The error has no value, because a value may be a secret.
func (a *app) checkRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing {
		return nil
	}
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	values := map[string]string{}
	return flags.ParseAll(a.Args, func(f *pflag.Flag, value string) error {
		earlier, isRepeated := values[f.Name]
		values[f.Name] = value
		if _, isList := f.Value.(pflag.SliceValue); isRepeated && !isList && earlier != value && f.Name != "output" {
			return fmt.Errorf("--%s takes one value, but is repeated with another", f.Name)
		}
		return nil
	})
}
