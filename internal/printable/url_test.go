package printable

import "testing"

func TestWithoutUser(t *testing.T) {
	for text, want := range map[string]string{
		"https://host:1/path":           "https://host:1/path",
		"https://key:a/b@c,d@host":      "https://(withheld)@host",
		"key:secret@host":               "(withheld)@host",
		"key:sec://ret@host":            "(withheld)@host",
		"ldap://u:p@one,ldap://u:p@two": "ldap://(withheld)@two",
	} {
		if got := WithoutUser(text); got != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}
