package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/doorward/doorward/internal/race"
)

// initialised is what Go says of a package when the program starts, with GODEBUG=inittrace=1.
var initialised = regexp.MustCompile(`(?m)^init (\S+) @.*, (\d+) bytes, \d+ allocs$`)

// TestNoPackageMakesTheStartExpensive, which every command, node and sidecar would pay for.
func TestNoPackageMakesTheStartExpensive(t *testing.T) {
	version := exec.Command("doorward", "version")
	version.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	said, err := version.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	packages := initialised.FindAllSubmatch(said, -1)
	if len(packages) < 20 {
		t.Fatalf("%d packages in %s", len(packages), said)
	}
	for _, p := range packages {
		if size, err := strconv.Atoi(string(p[2])); err != nil || size > 1<<20 && !race.Enabled {
			t.Errorf("%s allocates %s bytes before main begins", p[1], p[2])
		}
	}
}
