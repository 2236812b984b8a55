// Package tier lets a test state when it runs: in `make test`, in CI, or in a suite of `make test-long`.
// A test that calls nothing here runs in `make test` and in CI.
package tier

import (
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Suite is a group of tests that CI omits. `make test-long` finds the packages of a suite by the name of its constant.
type Suite string

// The suites. CONTRIBUTING.md says after which changes to run each.
const (
	Chaos      Suite = "chaos"
	Clients    Suite = "clients"
	Console    Suite = "console"
	Deploy     Suite = "deploy"
	Files      Suite = "files"
	Fleet      Suite = "fleet"
	Kubernetes Suite = "kubernetes"
	Random     Suite = "random"
	Servers    Suite = "servers"
	Site       Suite = "site"
)

// Suites lists the suites that have tests of their own.
var Suites = []Suite{Chaos, Clients, Console, Deploy, Files, Fleet, Kubernetes, Random, Servers, Site}

// Variable is the environment variable that selects suites: their names, separated by commas, or "all".
const Variable = "DOORWARD_LONG"

// assigned has the suites of the tests that have called [Long], by the test's name.
var assigned sync.Map

// CI skips a test under -short, so that `make test` omits it.
func CI(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs in CI, without -short")
	}
}

// Long skips a test unless its suite is selected.
func Long(t testing.TB, suite Suite) {
	t.Helper()
	if !IsSelected(t, suite) {
		t.Skipf("runs with %s=%s", Variable, suite)
	}
	assigned.Store(t.Name(), suite)
}

// Rounds returns how often a random test repeats: long in the suite [Random], and otherwise quick.
func Rounds[N int | uint64](t testing.TB, quick, long N) N {
	t.Helper()
	if IsSelected(t, Random) {
		return long
	}
	return quick
}

// IsSelected reports whether a suite runs. It fails the test where a part of it would silently never run: if a name is unknown,
// or if the test already belongs to another suite.
func IsSelected(t testing.TB, suite Suite) bool {
	t.Helper()
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if other, ok := assigned.Load(name); ok && other != suite {
			t.Fatalf("%s belongs to the suite %s, so the suite %s never runs it: assign each subtest instead", name, other, suite)
		}
	}
	selected := strings.FieldsFunc(os.Getenv(Variable), func(r rune) bool { return r == ',' })
	for _, name := range append(selected, string(suite)) {
		if name != "all" && !slices.Contains(Suites, Suite(name)) {
			t.Fatalf("there is no suite %q: set %s to all, or to some of %v, separated by commas", name, Variable, Suites)
		}
	}
	return slices.Contains(selected, string(suite)) || slices.Contains(selected, "all")
}
