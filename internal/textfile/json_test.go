package textfile

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestValuesAreReadFromListsAndInSequence(t *testing.T) {
	values, err := JSONValues([]byte("{\"a\": [1]}\n[2, [\"b\"], []]\n"))
	var got []string
	for _, v := range values {
		got = append(got, fmt.Sprintf("%s: %s", v.Position(), v.RawMessage))
	}
	want := []string{`line 1, column 1: {"a": [1]}`, "line 2, column 2: 2", `line 2, column 6: "b"`}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q: %v", got, err)
	}
	_, err = JSONValues([]byte("{}\n[{}, {\"secret\": \"\\uZZZZ\"}]"))
	if err == nil || !strings.HasPrefix(err.Error(), "line 2, column 19: a backslash") || strings.Contains(err.Error(), "ZZ") {
		t.Errorf("an invalid second value: %v", err)
	}
}

func TestAValueThatDoesNotFitIsExplained(t *testing.T) {
	for text, want := range map[string]string{
		`{"port": 70000}`:        "line 1: port has to be a whole number in the valid range",
		`{"port": "80"}`:         "line 1: port has to be a whole number in the valid range",
		"{\n\"port\": []}":       "line 2: port has to be a number; it is of type array",
		`[]`:                     "line 1: the document has to be an object in { }; it is of type array",
		`{"address": "1.2.3"}`:   "IPv4 address too short",
		`{"port": 1, "prot": 2}`: `line 1, column 13: "prot" is not known here`,
	} {
		var into struct {
			Port    uint16
			Address netip.Addr
		}
		if err := StrictJSON([]byte(text), &into, locateIn([]byte(text), 0)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
