package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// TestEveryNumberIsReadAsPeopleTypeIt: files would belong to user 513 if 01001 were octal.
func TestEveryNumberIsReadAsPeopleTypeIt(t *testing.T) {
	t.Parallel()
	numbers := 0
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !isInteger(f.Value.Type()) {
				return
			}
			numbers++
			if err := f.Value.Set("0100"); err != nil || f.Value.String() != "100" {
				t.Errorf("%s --%s 0100 is %s, %v", cmd.CommandPath(), f.Name, f.Value, err)
			}
			if err := f.Value.Set("1.000"); err == nil {
				t.Errorf("%s --%s 1.000 is %s", cmd.CommandPath(), f.Name, f.Value)
			}
		})
		for _, one := range cmd.Commands() {
			visit(one)
		}
	}
	visit(Command())
	if numbers == 0 {
		t.Error("no flag takes a number")
	}
}
