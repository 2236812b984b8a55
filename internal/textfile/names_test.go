package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

type person struct {
	Name   string            `json:"name"`
	Tags   map[string]string `json:"tags"`
	Policy json.RawMessage   `json:"policy"`
	Bare   any
}

type people struct {
	Users []person `json:"users"`
	inner
	Left *person `json:"left"`
}

type inner struct{ Source string }

func TestANameThatIsThereTwiceIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"users": [{"name": "ann"}],` + "\n" + ` "users": [{"name": "guest"}]}`: `line 2, column 2: "users" appears twice, first at line 1, column 2`,
		`{"users": [], "Users": []}`:                          `"Users" appears twice`,
		`{"users": [], "\u0075sers": []}`:                     `"users" appears twice`,
		`{"users": [{"tags": {"a": "1", "b": "", "a": ""}}]}`: `"a" appears twice`,
		`{"left": {"bare": [1, {"x": 1, "x": 2}]}}`:           `"x" appears twice`,
		`{"left": {"policy": {"Effect": 1, "Effect": 2}}}`:    `"Effect" appears twice`,
		`{"//": 1, "//": 2, "source": "a", "SOURCE": "b"}`:    `column 35: "SOURCE" appears twice, first at line 1, column 20`,
		`{"left": {"tags": {"a\"": "", "a\"": ""}}}`:          `column 31: "a\"" appears twice, first at line 1, column 20`,
		`{"source": "a", "Source": "b"}`:                      `"Source" appears twice`,
	} {
		if err := JSON([]byte(text), new(people)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, text := range []string{
		`{"users": [{"name": "a", "tags": {"a": "", "A": ""}}, {"name": "a"}]}`, // keys are what they are
		`{"other": 1, "other": {"a": "}\"", "b": [[], {}]}, "users": null}`,     // of a program, and not read
		` {"users" : [ ] , "left" : {"policy": {"effect": 1, "Effect": 2}}} `,
	} {
		if err := JSON([]byte(text), new(people)); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
	strict := StrictJSON([]byte(`{"users": [], "users": []}`), new(people), func(offset int) Position { return Position{offset, 7} })
	if strict == nil || !strings.Contains(strict.Error(), `line 14, column 7: "users" appears twice, first at line 1, column 7`) {
		t.Errorf("in a text made from another: %v", strict)
	}
}

func TestAFileWithRepeatedUnknownNamesIsReadWhole(t *testing.T) {
	var got people
	err := JSON([]byte(`{"USERS": [{"name": "ann", "//": 1, "//": 2, "tags": {"a": "", "A": ""}}, {"Name": "bob"}], "source": "\ud800"}`), &got)
	want := people{Users: []person{{Name: "ann", Tags: map[string]string{"a": "", "A": ""}}, {Name: "bob"}}, inner: inner{"\ufffd"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v: %v", got, err)
	}
}

// TestRandomNamesAreFoundTwiceIfTheyAre compares the scanner with the names that were written.
func TestRandomNamesAreFoundTwiceIfTheyAre(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		written := rapid.SliceOfN(rapid.StringMatching(`[a-d"\\é]{1,2}`), 0, 40).Draw(r, "names")
		var text bytes.Buffer
		text.WriteString("{")
		seen, double := map[string]bool{}, false
		for i, name := range written {
			if i > 0 {
				text.WriteString(",")
			}
			key, _ := json.Marshal(name)
			fmt.Fprintf(&text, `%s: {"a": [%s]}`, key, key)
			double = double || seen[name]
			seen[name] = true
		}
		text.WriteString("}")
		if err := JSON(text.Bytes(), new(any)); (err != nil) != double {
			r.Fatalf("%s: %v", &text, err)
		}
	})
}

func FuzzJSON(f *testing.F) {
	f.Add([]byte(`{"users": [{"name": "a\""}], "left": null, "x": -1e5}`))
	f.Add([]byte(`[[],{},"\\",{"a":1,"a":2}]`))
	f.Add([]byte(`[}`))
	f.Add([]byte(`"`)) // a text that is cut off is wrong after its last character
	f.Fuzz(func(t *testing.T, text []byte) {
		err := JSON(text, new(people)) // ends, whatever the text is
		if wrong, ok := errors.AsType[*SyntaxError](err); ok && (wrong.Line > bytes.Count(text, []byte("\n"))+1 || wrong.Column > len(text)+1) {
			t.Errorf("%q: %v is not in it", text, wrong)
		}
	})
}
