package printable

import "strings"

// WithoutUser returns a URL, or a list of URLs, without user and password. The text is not parsed, because a password can
// contain any separator: everything between the scheme and the last @ is withheld.
func WithoutUser(text string) string {
	at := strings.LastIndexByte(text, '@')
	if at < 0 {
		return text
	}
	if scheme, _, found := strings.Cut(text[:at], "://"); found && !strings.ContainsAny(scheme, ":@") {
		return scheme + "://(withheld)" + text[at:]
	}
	return "(withheld)" + text[at:]
}
