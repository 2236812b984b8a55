package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestEveryRepeatedFlagAccumulatesOrFails(t *testing.T) {
	t.Parallel()
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		cmd.InheritedFlags() // adds them to Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			a := &app{Process: Process{Args: []string{"--" + f.Name + "=hunter2", "--" + f.Name + "=last"}}}
			err := a.checkRepeatedFlags(cmd)
			isList := strings.HasSuffix(f.Value.Type(), "Slice") || strings.HasSuffix(f.Value.Type(), "Array")
			if (err == nil) != (isList || f.Name == "output") || err != nil && strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s --%s: %v", cmd.CommandPath(), f.Name, err)
			}
		})
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	check(Command())
}

func TestOnlyAnotherValueIsARepetition(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"--profile a version --profile b":           true,
		"version --profile a --profile a":           false,
		"exec --profile a -- absent --profile b -x": false,
	} {
		var messages strings.Builder
		Main(t.Context(), Process{Args: strings.Fields(line), Out: &messages, Err: &messages, Getenv: func(string) string { return "" }})
		if strings.Contains(messages.String(), "--profile takes one value") != want {
			t.Errorf("%s: %s", line, &messages)
		}
	}
}
