package lifecycle

import (
	"errors"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/sigv4"
)

func format(rules Rules) []byte {
	var texts []string
	for _, r := range rules {
		escape := strings.NewReplacer("\r", "&#13;").Replace
		text := fmt.Sprintf("<ID>%s</ID><Status>%s</Status><Filter><Prefix>%s</Prefix></Filter>",
			escape(html.EscapeString(r.ID)), map[bool]string{true: "Enabled", false: "Disabled"}[r.Enabled], escape(html.EscapeString(r.Prefix)))
		if r.Days > 0 {
			text += fmt.Sprintf("<Expiration><Days>%d</Days></Expiration>", r.Days)
		} else {
			text += fmt.Sprintf("<Expiration><ExpiredObjectDeleteMarker>%t</ExpiredObjectDeleteMarker></Expiration>", r.ExpiredObjectDeleteMarker)
		}
		if r.NoncurrentDays > 0 {
			text += noncurrent(fmt.Sprintf("<NoncurrentDays>%d</NoncurrentDays><NewerNoncurrentVersions>%d</NewerNoncurrentVersions>", r.NoncurrentDays, r.NewerNoncurrentVersions))
		}
		if r.UploadDays > 0 {
			text += fmt.Sprintf("<AbortIncompleteMultipartUpload><DaysAfterInitiation>%d</DaysAfterInitiation></AbortIncompleteMultipartUpload>", r.UploadDays)
		}
		texts = append(texts, text)
	}
	return configuration(texts...)
}

func FuzzParse(f *testing.F) {
	f.Add(format(Rules{{ID: "a", Enabled: true, Prefix: "a/b", Days: 1, NoncurrentDays: 2, NewerNoncurrentVersions: 3, UploadDays: 4}}))
	for _, c := range invalid {
		f.Add(c.document)
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		rules, err := Parse(document)
		if err != nil {
			if _, ok := errors.AsType[*sigv4.Error](err); !ok || rules != nil {
				t.Fatalf("got %v, %T", rules, err)
			}
			return
		}
		stored, _ := Accept(document)
		want, _ := ParseStored(document)
		returned, _ := Rewrite(stored)
		if got, err := ParseStored(returned); err != nil || len(stored) > MaxBytes || len(got) != len(rules) || !slices.Equal(got, want) {
			t.Fatalf("%+v is returned as %+v, %v", want, got, err)
		}
		if formatted := format(rules); len(formatted) <= MaxBytes {
			if again, err := Parse(formatted); err != nil || !slices.Equal(again, rules) {
				t.Fatalf("%+v became %+v, %v", rules, again, err)
			}
		}
	})
}

func drawRule(t *rapid.T) Rule {
	days := rapid.OneOf(rapid.Just(0), rapid.IntRange(1, 1<<31-1))
	r := Rule{
		Enabled: rapid.Bool().Draw(t, "enabled"), Prefix: rapid.StringOf(rapid.RuneFrom([]rune("a/ <&\r\nü"))).Draw(t, "prefix"),
		Days: days.Draw(t, "days"), NoncurrentDays: days.Draw(t, "noncurrent"), UploadDays: days.Draw(t, "upload"),
	}
	r.ExpiredObjectDeleteMarker = r.Days == 0 && rapid.Bool().Draw(t, "markers")
	if r.NoncurrentDays > 0 {
		r.NewerNoncurrentVersions = rapid.IntRange(0, maxNewerVersions).Draw(t, "newer")
	}
	return r
}

func TestParseReturnsTheWrittenRulesAndIgnoresNoElement(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := Rules(rapid.SliceOfN(rapid.Custom(drawRule), 1, 5).Draw(t, "rules"))
		document := format(want)
		if got, err := Parse(document); err != nil || !slices.Equal(got, want) {
			t.Fatalf("got %+v, %v", got, err)
		}
		returned, _ := Rewrite(document)
		named, err := Parse(returned)
		for i := range named {
			if named[i].ID == "" {
				t.Fatalf("a rule has no ID: %s", returned)
			}
			named[i].ID = ""
		}
		if err != nil || !slices.Equal(named, want) {
			t.Fatalf("%s has %+v, %v", returned, named, err)
		}
		parts := strings.Split(string(document), "</")
		parts[rapid.IntRange(0, len(parts)-2).Draw(t, "place")] += "<Tag/>"
		if _, err := Parse([]byte(strings.Join(parts, "</"))); !IsUnsupported(err) {
			t.Fatalf("with a tag: %v", err)
		}
	})
}
