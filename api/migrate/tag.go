package migrate

import (
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/doorward/doorward/api/portable"
)

// maxTagValue is the length of the longest value of a tag, in characters.
const maxTagValue = 256

// tagOf returns a tag, or what about its value is wrong. macOS writes ö as two characters, which are one
// in a tag.
func tagOf(key, value string) (portable.Tag, error) {
	value = norm.NFC.String(value)
	length := 0
	for _, r := range value {
		length++
		if !unicode.In(r, unicode.L, unicode.Z, unicode.N) && !strings.ContainsRune("_.:/=+-@", r) {
			return portable.Tag{}, fmt.Errorf("%q has the character %q, which is not allowed in tags: use letters, digits, spaces and _.:/=+-@", value, r)
		}
	}
	if length > maxTagValue {
		return portable.Tag{}, fmt.Errorf("%q has %d characters, but a tag value can have at most %d", value, length, maxTagValue)
	}
	return portable.Tag{Key: key, Value: value}, nil
}
