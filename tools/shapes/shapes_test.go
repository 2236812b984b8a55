package main

import "testing"

func TestRemovedAndChangedFieldsAreReported(t *testing.T) {
	const released = `{"keys":[{"last_used":"2026-01-02T03:04:05Z","count":1}]}`
	for now, want := range map[string]int{
		`{"keys":[{"last_used":"2027-01-01T00:00:00Z","count":7,"new":true}]}`: 0,
		`{"keys":[{"last_used":"2026-01-02","count":1}]}`:                      1,
		`{"keys":[{"last_used":"2026-01-02T03:04:05Z","count":"1"}]}`:          1,
		`{"keys":[{}]}`: 2,
	} {
		was, is := shapes{}, shapes{}
		if was.addJSON("output", released) != nil || is.addJSON("output", now) != nil {
			t.Fatal("invalid JSON")
		}
		if broken := compare(was, is); len(broken) != want {
			t.Errorf("%s: %q, want %d changes", now, broken, want)
		}
	}
}

func TestARemovedLabelIsReported(t *testing.T) {
	was, is := shapes{}, shapes{}
	was.addMetrics(`doorward_calls_total{action="a",code="200"} 1`)
	is.addMetrics(`doorward_calls_total{action="b",status="200"} 2`)
	if broken := compare(was, is); len(broken) != 1 {
		t.Errorf("%q, want the label code", broken)
	}
}

func TestAChangedSchemaIsReportedThroughItsReference(t *testing.T) {
	describe := func(name, kind string) shapes {
		s, field := shapes{}, map[string]any{"properties": map[string]any{"type": map[string]any{"type": kind}}}
		s.addSchema("get /v1/x", map[string]any{"$ref": "#/components/schemas/" + name}, map[string]any{name: field}, nil)
		return s
	}
	if was := describe("Old", "string"); len(compare(was, describe("New", "string"))) != 0 || len(compare(was, describe("Old", "integer"))) != 1 {
		t.Error("only the change of the type must be reported")
	}
}
