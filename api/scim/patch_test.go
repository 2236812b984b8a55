package scim

import (
	"strings"
	"testing"
)

func TestAnInvalidPatchIsNotQuoted(t *testing.T) {
	_, err := ParsePatch([]byte(`{"Operations": [{"op": "replace", "path": "password", "value": "a\uZZZZ"}]}`))
	if err == nil || strings.Contains(err.Error(), "ZZ") {
		t.Errorf("got %v", err)
	}
}

func TestTheLastOfTwoEqualNamesInAPatchCounts(t *testing.T) {
	got, err := ParsePatch([]byte(`{"operations": [{"op": "add", "OP": "replace", "path": "active", "value": false}]}`))
	if err != nil || len(got) != 1 || got[0].Op != "replace" {
		t.Errorf("got %+v: %v", got, err)
	}
}
