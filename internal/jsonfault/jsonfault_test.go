package jsonfault

import (
	"encoding/json/jsontext"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestEachKindOfFaultIsFound(t *testing.T) {
	for text, want := range map[string]Fault{
		` {"a": [1, {}], "a": null} `: {},
		``:                            {WantValue, 0, -1},
		`[1, ]`:                       {WantValue, 4, 0},
		`{"a": [tru]}`:                {WantValue, 7, 6},
		`[tru`:                        {WantValue, 4, 0},
		`{"a": 1, }`:                  {WantName, 9, 0},
		`{1: 2}`:                      {WantName, 1, 0},
		`{"a" 1}`:                     {WantColon, 5, 0},
		`[[] {}]`:                     {WantComma, 4, 0},
		`[0 1]`:                       {WantComma, 3, 0},
		`{"a": 1]`:                    {WantComma, 7, 0},
		`[1.]`:                        {WantDigit, 3, 0},
		`["a`:                         {WantQuote, 3, 1},
		`{} {}`:                       {WantEnd, 3, -1},
		`[007]`:                       {LeadingZero, 4, 0},
		"[\"a\n\"]":                   {ControlCharacter, 3, 1},
		`["a\x"]`:                     {InvalidEscape, 3, 1},
		`["a\ud83dx"]`:                {LoneSurrogate, 3, 1},
		"[\"a\xff\"]":                 {InvalidUTF8, 3, 1},
	} {
		if got := Find([]byte(text)); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

// checkFault compares the verdict with the library's, and checks that callers can index the text with the offsets.
func checkFault(t rapid.TB, text []byte) {
	fault := Find(text)
	if isValid := jsontext.Value(text).IsValid(jsontext.AllowDuplicateNames(true)); isValid != (fault.Kind == None) {
		t.Fatalf("%q: got %+v, but valid is %v", text, fault, isValid)
	}
	switch {
	case fault.Kind == None:
	case fault.Offset > len(text), fault.Open >= fault.Offset:
		t.Fatalf("%q: %+v is outside the text", text, fault)
	case fault.Open >= 0 && !hasByte(text, fault.Open, `{["`), fault.Open < 0 && (fault.Kind == WantComma || fault.Kind == WantQuote):
		t.Fatalf("%q: %+v names no opening character", text, fault)
	}
}

func TestRandomTextsHaveAFaultUnlessTheyAreValid(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"{", "}", "[", "]", ",", ":", " ", `"`, `"a"`, `\`, `\ud800`, "0", "1", "-", ".", "true", "\n", "\xff"})
	rapid.Check(t, func(r *rapid.T) {
		checkFault(r, []byte(strings.Join(rapid.SliceOf(pieces).Draw(r, "pieces"), "")))
	})
}

func FuzzFind(f *testing.F) {
	f.Add([]byte(`{"a": [1.5e3, "\ud83d\ude00", null], "b": 01}`))
	f.Fuzz(func(t *testing.T, text []byte) { checkFault(t, text) })
}
