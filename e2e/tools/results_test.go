package tools

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// result is the outcome of one test of a tool.
type result struct {
	name   string
	failed bool
	output string
}

// checkResults fails the test unless exactly the expected tests have failed.
func (p tool) checkResults(t *testing.T, kind targetKind, results []result) {
	t.Helper()
	expected := expectedAt(p.name, kind)
	for _, problem := range compareResults(results, expected) {
		t.Error(problem)
	}
	failed := 0
	for _, r := range results {
		if r.failed {
			failed++
		}
	}
	t.Logf("%d passed, %d failed, %d expected to fail", len(results)-failed, failed, len(expected))
}

// expectedAt returns a tool's expected failures at a target, by test.
func expectedAt(name string, kind targetKind) map[string]expectedFailure {
	expected := map[string]expectedFailure{}
	for _, e := range expectedFailures {
		if e.tool == name && slices.Contains(e.targets, kind) {
			expected[e.test] = e
		}
	}
	return expected
}

func compareResults(results []result, expected map[string]expectedFailure) (problems []string) {
	if len(results) == 0 {
		return []string{"no test ran"}
	}
	ran := map[string]bool{}
	for _, r := range results {
		ran[r.name] = true
		e, isExpected := expected[r.name]
		switch {
		case r.failed && !isExpected:
			problems = append(problems, fmt.Sprintf("%s failed:\n%s", r.name, r.output))
		case r.failed && !strings.Contains(r.output, e.output):
			problems = append(problems, fmt.Sprintf("%s failed without %q:\n%s", r.name, e.output, r.output))
		case !r.failed && isExpected:
			problems = append(problems, fmt.Sprintf("%s passed: remove it from expectedFailures (%s)", r.name, e.reason))
		}
	}
	for name := range expected {
		if !ran[name] {
			problems = append(problems, name+" did not run, but is in expectedFailures")
		}
	}
	return problems
}

func TestOnlyTheExpectedFailuresAreAccepted(t *testing.T) {
	expected := map[string]expectedFailure{"purge": {output: "403"}}
	denied := result{name: "purge", failed: true, output: "status 403"}
	for _, row := range []struct {
		name    string
		results []result
		want    string
	}{
		{"the expected test fails", []result{denied, {name: "copy"}}, "[]"},
		{"another test fails", []result{denied, {name: "copy", failed: true}}, "copy failed"},
		{"the expected test passes", []result{{name: "purge"}}, "purge passed"},
		{"the expected test fails differently", []result{{name: "purge", failed: true, output: "status 500"}}, "purge failed without"},
		{"the expected test is missing", []result{{name: "copy"}}, "purge did not run"},
		{"nothing runs", nil, "no test ran"},
	} {
		if got := fmt.Sprint(compareResults(row.results, expected)); !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}

func TestEachExpectedFailureHasAToolAndAReason(t *testing.T) {
	for _, e := range expectedFailures {
		if suite[e.tool] == nil || len(e.targets) == 0 || e.output == "" || e.reason == "" {
			t.Errorf("incomplete entry: %+v", e)
		}
	}
}
