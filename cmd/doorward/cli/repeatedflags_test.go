package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestEveryRepeatedFlagAccumulatesOrWarns(t *testing.T) {
	t.Parallel()
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		cmd.InheritedFlags() // adds them to Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			var messages strings.Builder
			a := &app{Process: Process{Args: []string{"--" + f.Name + "=hunter2", "--" + f.Name + "=last"}, Err: &messages}}
			err := a.warnOfRepeatedFlags(cmd)
			isList := strings.HasSuffix(f.Value.Type(), "Slice") || strings.HasSuffix(f.Value.Type(), "Array")
			isLeaked := strings.Contains(messages.String(), "hunter2") && !slices.Contains(quotableFlags, f.Name)
			if err != nil || isLeaked || strings.Contains(messages.String(), "is ignored") == isList {
				t.Errorf("%s --%s: %v: %q", cmd.CommandPath(), f.Name, err, &messages)
			}
		})
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	check(Command())
}

func TestAWarningNamesTheIgnoredValue(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"-o csv version --output json":     true,
		"version -o csv -o csv":            false,
		"exec -o csv -- absent -o json -x": false,
	} {
		var messages strings.Builder
		Main(t.Context(), Process{Args: strings.Fields(line), Out: &messages, Err: &messages, Getenv: func(string) string { return "" }})
		if strings.Contains(messages.String(), `--output takes one value, so "csv" is ignored`) != want {
			t.Errorf("%s: %s", line, &messages)
		}
	}
}
