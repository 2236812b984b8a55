package tier

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// recorder is a test that only records how it ends.
type recorder struct {
	testing.TB
	name, outcome string
}

func (r *recorder) Name() string                      { return r.name }
func (r *recorder) Skip(...any)                       { r.end("skipped") }
func (r *recorder) Skipf(string, ...any)              { r.end("skipped") }
func (r *recorder) Fatalf(format string, args ...any) { r.end(fmt.Sprintf(format, args...)) }

func (r *recorder) end(outcome string) {
	r.outcome = outcome
	runtime.Goexit()
}

func record(t *testing.T, name string, test func(testing.TB)) string {
	r := &recorder{TB: t, name: t.Name() + name, outcome: "ran"}
	done := make(chan struct{})
	go func() {
		defer close(done)
		test(r)
	}()
	<-done
	return r.outcome
}

func TestALongTestRunsOnlyInItsSuite(t *testing.T) {
	for selected, want := range map[string]string{
		"":             "skipped",
		"deploy":       "skipped",
		"fleet":        "ran",
		"deploy,fleet": "ran",
		"all":          "ran",
		"feet":         `there is no suite "feet"`,
		"fleet,Deploy": `there is no suite "Deploy"`,
		"fleet deploy": `there is no suite "fleet deploy"`,
	} {
		t.Setenv(Variable, selected)
		if got := record(t, "", func(t testing.TB) { Long(t, Fleet) }); !strings.HasPrefix(got, want) {
			t.Errorf("%s=%q: got %q, want %q", Variable, selected, got, want)
		}
	}
}

func TestATestOfAnUnknownSuiteFailsInCI(t *testing.T) {
	t.Setenv(Variable, "")
	if got := record(t, "", func(t testing.TB) { Long(t, "feet") }); !strings.HasPrefix(got, `there is no suite "feet"`) {
		t.Errorf("got %q", got)
	}
}

func TestAPartOfATestCannotBelongToAnotherSuite(t *testing.T) {
	t.Setenv(Variable, "clients")
	record(t, "/parent", func(t testing.TB) { Long(t, Clients) })
	for name, want := range map[string]string{"/parent": "never runs it", "/parent/child": "never runs it", "/parent-of-another": "skipped"} {
		if got := record(t, name, func(t testing.TB) { Long(t, Servers) }); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestOnlyTheRandomSuiteRunsAllRounds(t *testing.T) {
	for selected, want := range map[string]int{"": 5, "fleet": 5, "random": 100, "all": 100} {
		t.Setenv(Variable, selected)
		if got := Rounds(t, 5, 100); got != want {
			t.Errorf("%s=%q: %d rounds, want %d", Variable, selected, got, want)
		}
	}
}

func TestOnlyShortSkipsATestOfCI(t *testing.T) {
	if got := record(t, "", CI); (got == "skipped") != testing.Short() {
		t.Errorf("the test %s, and -short is %v", got, testing.Short())
	}
}
