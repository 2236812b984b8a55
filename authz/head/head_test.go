package head

import (
	"net/textproto"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestEveryNameIsFoundInEveryCase(t *testing.T) {
	for f := Field(1); int(f) < Fields; f++ {
		lower := names[f].lower
		for _, name := range []string{lower, textproto.CanonicalMIMEHeaderKey(lower), strings.ToUpper(lower)} {
			if got := Of(name); got != f {
				t.Errorf("%q is field %d, want %d", name, got, f)
			}
			if got := Lower([]byte(name)); (got == f) != (name == lower) || got != f && got != 0 {
				t.Errorf("%q in lower case is field %d, want it only of %q", name, got, lower)
			}
		}
		if misspelt := strings.ReplaceAll(lower, "-", "_"); misspelt != lower {
			if got := Of(strings.ToUpper(misspelt)); got != f|Misspelt {
				t.Errorf("%q is field %x, want %x", misspelt, got, f|Misspelt)
			}
			if got := Lower([]byte(misspelt)); got != 0 {
				t.Errorf("%q in lower case is field %d, want none", misspelt, got)
			}
		}
		if Amz.Has(f) != strings.HasPrefix(lower, "x-amz-") {
			t.Errorf("%q: whether it is one of x-amz- is %v", lower, Amz.Has(f))
		}
		for i := range lower {
			for _, c := range []byte{lower[i] ^ 1, lower[i] ^ 0x80, 0} {
				if other := lower[:i] + string(c) + lower[i+1:]; Of(other) == f || Lower([]byte(other)) == f {
					t.Errorf("%q is taken for %q", other, lower)
				}
			}
		}
	}
}

// TestFieldsAreInTheOrderOfTheirNames is what the canonical headers of a set are written by.
func TestFieldsAreInTheOrderOfTheirNames(t *testing.T) {
	for f := Field(1); int(f) < Fields; f++ {
		if names[f].lower <= names[f-1].lower {
			t.Errorf("%q comes behind %q", names[f].lower, names[f-1].lower)
		}
	}
}

func TestOtherNamesAreNoField(t *testing.T) {
	for _, name := range []string{"", "x", "hos", "hostt", "ho\u017ft", "x-amz-meta-a", "Connection", "x-amz-", "-", "_", strings.Repeat("a", 1000)} {
		if Of(name) != 0 || Lower([]byte(name)) != 0 {
			t.Errorf("%q is field %d", name, Of(name))
		}
	}
}

func TestIndexHasTheLastValueOfEachField(t *testing.T) {
	var x Index
	x.Read([]Header{{"Range", "bytes=0-1"}, {"Referer", "r"}})
	x.Read([]Header{{"Host", "a"}, {"Connection", "b"}, {"x_amz-date", "c"}, {"HOST", "\t d e "}, {"X-Amz-Acl", ""}})
	if want := []Field{Host, 0, AmzDate | Misspelt, Host, ACL}; !slices.Equal(x.Fields, want) {
		t.Errorf("fields are %v, want %v", x.Fields, want)
	}
	if x.Seen != SetOf(Host, ACL) || x.Repeated != SetOf(Host) || x.Misspelt != SetOf(AmzDate) || x.OtherAmz {
		t.Errorf("seen %b, repeated %b, misspelt %b, other x-amz- %v", x.Seen, x.Repeated, x.Misspelt, x.OtherAmz)
	}
	if x.Value(Host) != "d e" || x.Value(ACL) != "" || x.Value(AmzDate) != "" || x.Value(Range) != "" {
		t.Errorf("values %q, %q, %q, %q", x.Value(Host), x.Value(ACL), x.Value(AmzDate), x.Value(Range))
	}
	if x.Read([]Header{{"Host", "a"}}); x.OtherAmz || x.Misspelt != 0 || x.Repeated != 0 {
		t.Error("what was read before is still there")
	}
	if x.Forget(); x.Has(Host) || x.Value(Host) != "" {
		t.Error("what was forgotten is still there")
	}
}

// TestIndexIsThatOfTheLastRequest reads one request after the other.
func TestIndexIsThatOfTheLastRequest(t *testing.T) {
	names := []string{"Host", "Range", "User-Agent", "Host", "Range", "User-Agent", "host", "X-Amz-Acl", "x_amz_acl", "X-Amz-Meta-A", "Accept"}
	var used Index
	rapid.Check(t, func(t *rapid.T) {
		headers := []Header{{"Host", "a"}, {"Range", "b"}}
		for range 20 {
			switch at := rapid.IntRange(0, len(headers)).Draw(t, "at"); {
			case at == len(headers) && at < 4:
				headers = append(headers, Header{rapid.SampledFrom(names).Draw(t, "more"), "c"})
			case at == 3:
				headers = headers[:rapid.IntRange(0, 3).Draw(t, "fewer")]
			case at > 0:
				headers[at-1].Name = rapid.SampledFrom(names).Draw(t, "name")
			}
			if rapid.IntRange(0, 9).Draw(t, "forget") == 9 {
				used.Forget()
			}
			var fresh Index
			used.Read(headers)
			fresh.Read(headers)
			if !slices.Equal(used.Fields, fresh.Fields) || used.Seen != fresh.Seen || used.Repeated != fresh.Repeated || used.Misspelt != fresh.Misspelt || used.OtherAmz != fresh.OtherAmz {
				t.Fatalf("%q is read as %+v, want %+v", headers, used, fresh)
			}
			for f := Field(1); int(f) < Fields; f++ {
				if used.Has(f) && used.At(f) != fresh.At(f) {
					t.Fatalf("%q: another %s", headers, f.Line())
				}
			}
		}
	})
}

// FuzzOf compares the table with the plain way of finding a name.
func FuzzOf(f *testing.F) {
	f.Add("Host")
	f.Add("X-Amz_Date")
	f.Add("X-Amz-Content-SHA256")
	f.Fuzz(func(t *testing.T, name string) {
		want := Field(0)
		for field := Field(1); int(field) < Fields; field++ {
			lower := names[field].lower
			fold := strings.Map(func(r rune) rune {
				if 'A' <= r && r <= 'Z' {
					return r + 'a' - 'A'
				}
				return r
			}, name)
			switch {
			case len(name) != len(lower):
			case fold == lower:
				want = field
			case spelled(name, lower):
				want = field | Misspelt
			}
		}
		if got := Of(name); got != want {
			t.Errorf("%q is field %x, want %x", name, got, want)
		}
	})
}

// spelled reports whether name is want but for its case and for _ in place of -.
func spelled(name, want string) bool {
	for i := range len(want) {
		if c := name[i]; !strings.EqualFold(string(rune(c)), string(rune(want[i]))) && (c != '_' || want[i] != '-') || c >= 0x80 {
			return false
		}
	}
	return true
}
