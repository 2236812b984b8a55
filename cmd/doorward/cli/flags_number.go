package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/doorward/doorward/internal/textfile"
)

// decimal parses an integer flag in base 10. Package pflag alone would read 0100 as octal 64.
type decimal struct{ pflag.Value }

// Set implements [pflag.Value].
func (d decimal) Set(text string) error {
	number, err := textfile.Decimal(text)
	if err != nil {
		return err
	}
	return d.Value.Set(number)
}

// useDecimalFlags makes all integer flags of a command and its subcommands parse in base 10.
func useDecimalFlags(cmd *cobra.Command) {
	for _, one := range cmd.Commands() {
		useDecimalFlags(one)
	}
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.PersistentFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if _, done := f.Value.(decimal); !done && isInteger(f.Value.Type()) {
				f.Value = decimal{f.Value}
			}
		})
	}
}

func isInteger(kind string) bool {
	return strings.Trim(strings.TrimPrefix(kind, "u"), "0123456789") == "int"
}
