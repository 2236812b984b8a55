package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestTheLocalExampleOfASidecarOverridesEverySystemPath(t *testing.T) {
	t.Parallel()
	cmd := newSidecar(&app{Process: Process{Getenv: func(string) string { return "" }}})
	example := regexp.MustCompile(`.*--plain.*`).FindString(cmd.Example)
	if err := cmd.ParseFlags(strings.Fields(example)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"state", "socket"} {
		if flag := cmd.Flag(name); !flag.Changed || filepath.IsAbs(flag.Value.String()) {
			t.Errorf("%q lacks a relative --%s, so it needs root", example, name)
		}
	}
}
