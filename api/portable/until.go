package portable

import "strings"

// until separates the name of a group or policy from its expiration in RFC 3339 format.
// Names cannot contain spaces, so an earlier release rejects such a document.
const until = " until "

// Until appends an expiration to a name. An empty instant means no expiration.
func Until(name, instant string) string {
	if instant == "" {
		return name
	}
	return name + until + instant
}

// CutUntil is the inverse of [Until].
func CutUntil(text string) (name, instant string) {
	name, instant, _ = strings.Cut(text, until)
	return name, instant
}
