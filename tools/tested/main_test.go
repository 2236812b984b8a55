package main

import (
	"slices"
	"strings"
	"testing"
)

func TestSkippedTestsAreListedAndOutputIsUnchanged(t *testing.T) {
	events := `{"Action":"start","Package":"p"}
{"Action":"output","Package":"p","Test":"TestA","Output":"=== RUN   TestA\n"}
{"Action":"output","Package":"p","Test":"TestA/curl","Output":"    a_test.go:1: NOT TESTED: there is no curl\n"}
{"Action":"output","Package":"p","Test":"TestA/curl","Output":"    --- SKIP: TestA/curl (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestA/curl"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestB/good","Output":"the log of a subtest that passes\n"}
{"Action":"pass","Package":"p","Test":"TestB/good"}
{"Action":"output","Package":"p","Test":"TestB","Output":"    b_test.go:1: got 1, want 2\n"}
{"Action":"output","Package":"p","Test":"TestB","Output":"--- FAIL: TestB (0.00s)\n"}
{"Action":"fail","Package":"p","Test":"TestB"}
{"Action":"output","Package":"p","Test":"TestC","Output":"panic: no\n"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
{"Action":"output","Package":"q","Output":"PASS\n"}
{"Action":"output","Package":"q","Output":"ok  \tq\t0.1s\n"}
`
	var out strings.Builder
	left, err := report(strings.NewReader(events), &out)
	if err != nil || !slices.Equal(left, []string{"p TestA/curl: there is no curl\n"}) {
		t.Errorf("left out %q, %v", left, err)
	}
	want := "    b_test.go:1: got 1, want 2\n--- FAIL: TestB (0.00s)\nFAIL\tp\t0.1s\npanic: no\nok  \tq\t0.1s\n"
	if out.String() != want {
		t.Errorf("printed\n%s\nwant\n%s", &out, want)
	}
}
