package policy

import (
	"strings"
	"testing"
)

func granted(t *testing.T, bucket, prefix string, access ...string) Grant {
	t.Helper()
	g, err := NewGrant(bucket, prefix, access)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestAFolderEndsAtASlash(t *testing.T) {
	g := granted(t, "photos", "ann", "read")
	if g.Path() != "photos/ann/" || !strings.Contains(g.Document(), `"arn:aws:s3:::photos/ann/*"`) || !strings.Contains(g.Document(), `"s3:prefix": "ann/*"`) {
		t.Errorf("%s: %s", g.Path(), g.Document())
	}
	if whole := granted(t, "photos", "", "read"); whole.Path() != "photos" || strings.Contains(whole.Document(), "Condition") {
		t.Errorf("%s: %s", whole.Path(), whole.Document())
	}
}

func TestInvalidGrantIsRejected(t *testing.T) {
	for name, row := range map[string]struct{ bucket, prefix, access, want string }{
		"all buckets":               {"*", "", "read", "cannot be the name of a bucket"},
		"a bucket with a folder":    {"photos/2026", "", "read", "cannot be the name of a bucket"},
		"a variable":                {"${aws:username}", "", "read", "cannot be the name of a bucket"},
		"a slash first":             {"photos", "/2026/", "read", "begins with a slash"},
		"a line break":              {"photos", "a\nb", "read", "control characters"},
		"what is no text":           {"photos", "a\xff", "read", "UTF-8"},
		"a prefix that is too long": {"photos", strings.Repeat("a", 1001), "read", "at most 1000 bytes"},
		"no access":                 {"photos", "", "", "no access is specified"},
		"another word":              {"photos", "", "read,admin", `"admin" is not known: use one or more of read, write, delete, versions`},
	} {
		var access []string
		if row.access != "" {
			access = strings.Split(row.access, ",")
		}
		if _, err := NewGrant(row.bucket, row.prefix, access); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: %v, want %q", name, err, row.want)
		}
	}
}

func TestEveryGrantHasAPolicyOfItsOwnName(t *testing.T) {
	seen := map[string]string{}
	for _, bucket := range []string{"photos", "photos.2026", strings.Repeat("b", 200), strings.Repeat("b", 201)} {
		for _, prefix := range []string{"", "2026", "2026/a", "2026+a", "2026 a", "2026-a", "Müller", "*", "a/b", "a//b", strings.Repeat("a", 999)} {
			for _, p := range granted(t, bucket, prefix, "versions", "delete", "write", "read").Inline() {
				path := bucket + "/" + prefix
				if other, taken := seen[p.Name]; taken || len(p.Name) > maxName || strings.Trim(p.Name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+=,.@_-") != "" {
					t.Errorf("%s is called %s, as %q", path, p.Name, other)
				}
				seen[p.Name] = path
			}
		}
	}
	if name := granted(t, "photos", "2026", "read").Inline()[0].Name; name != "grant-read@photos+2026+" {
		t.Errorf("a name that people read: %s", name)
	}
}

func TestThePolicyOfALinkNamesWhatItIsFor(t *testing.T) {
	for _, path := range []string{
		"photos/2026/a b*+ü?.jpg", "photos/${aws:username}/$", "photos/Łódź 🙂", "photos/2026/*", "photos/", "photos/2026/", "photos/a b*?${aws:username}/",
	} {
		document := LinkDocument(path)
		if _, err := Parse([]byte(document), Identity); err != nil {
			t.Error(err)
		}
		if got, ok := LinkedBy(document); got != path || !ok {
			t.Errorf("%s is told as %s, %v", path, got, ok)
		}
	}
	for _, pattern := range []string{"photos/2026*", "photos/*/a", "photos/?", "photos/${aws:username}"} {
		document := strings.Replace(LinkDocument("photos/a"), "photos/a", pattern, 1)
		if got, ok := LinkedBy(document); ok {
			t.Errorf("%s is the path %s", document, got)
		}
	}
}
