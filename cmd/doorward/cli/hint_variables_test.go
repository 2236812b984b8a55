package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/cmd/doorward/config"
)

// TestEveryVariableOfTheHelpIsKnown, so that no warning names one that has an effect.
func TestEveryVariableOfTheHelpIsKnown(t *testing.T) {
	t.Parallel()
	_, variables := known()
	for name := range variables {
		if found := config.FindMisspelt[config.Server](nil, nil, []string{name + "=x"}, otherVariables); len(found) > 0 {
			t.Errorf("%s is read by a command, and not in otherVariables", name)
		}
	}
	for _, name := range []string{"DOORWARD_ENDPOINT", "DOORWARD_JOIN_TOKEN", "DOORWARD_LISTEN"} {
		if !variables[name] {
			t.Errorf("%s is not in the help", name)
		}
	}
}

func TestACommandNamesAMisspeltVariable(t *testing.T) {
	t.Parallel()
	environ := []string{"DOORWARD_ACOUNT=tenant", "DOORWARD_SECRET=of a script", "DOORWARD_LISTN=:1"}
	var told bytes.Buffer
	a := &app{Process: Process{Err: &told, Getenv: func(string) string { return "" }, Environ: environ}}
	if err := a.resolveTarget(); err != nil {
		t.Fatal(err)
	}
	if lines := slices.Collect(strings.Lines(told.String())); len(lines) != 1 || !strings.Contains(lines[0], "DOORWARD_ACOUNT has no effect. Did you mean DOORWARD_ACCOUNT?") {
		t.Errorf("%q", lines)
	}
}
