package linkpath

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

const key = "AKIAABCDEFGHIJKLMNOP"

func TestAGatewayFindsTheKeyOfALink(t *testing.T) {
	begins, secret := New(key, [Entropy]byte{1, 2, 3})
	for _, rest := range []string{"", "/", "/photos/2026/", "/photos/a%2Fb//..", "/-/x"} {
		if id, found, path, is := Parse(begins + rest); id != key || found != secret || path != rest || !is {
			t.Errorf("%s%s is read as %s %s %s, %v", begins, rest, id, found, path, is)
		}
	}
	if other, another := New(key, [Entropy]byte{1, 2, 4}); other == begins || another == secret {
		t.Error("two links are alike")
	}
}

func TestPathsThatAreNoLink(t *testing.T) {
	begins, secret := New(key, [Entropy]byte{})
	for name, path := range map[string]string{
		"an object":                      "/photos/-/a",
		"a token without its end":        begins[:len(begins)-1] + "/photos/",
		"a token with more":              begins + "A/photos/",
		"the secret of a key":            prefix + key + "." + secret + "/photos/",
		"an escape":                      "/%2D/" + begins[len(prefix):] + "/photos/",
		"another key with small letters": prefix + "akiaabcdefghijklmnop" + begins[len(prefix)+20:],
		"nothing":                        "/-/",
	} {
		if _, _, _, is := Parse(path); is {
			t.Errorf("%s: %s is taken for a link", name, path)
		}
	}
}

func FuzzParse(f *testing.F) {
	begins, _ := New(key, [Entropy]byte{1})
	for _, path := range []string{begins + "/photos/2026/", begins, "/photos/a", "/-/AKIA./", "//-/x"} {
		f.Add(path)
	}
	f.Fuzz(func(t *testing.T, path string) {
		id, secret, rest, is := Parse(path)
		if !is && id+iam.AccessKeyID(secret+rest) != "" {
			t.Errorf("%q is no link, but has %s %s %s", path, id, secret, rest)
		}
		if is && (len(id) != 20 || len(secret) != 44 || !strings.HasPrefix(path, prefix+string(id)+".") || !strings.HasSuffix(path, rest) || rest != "" && rest[0] != '/') {
			t.Errorf("%q is read as %s %s", path, id, rest)
		}
	})
}
