package migrate

import (
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/doorward/doorward/api/portable"
)

// maxTagValue is the maximum length of a tag value, in characters.
const maxTagValue = 256

// newTag validates a value and returns the tag. It normalizes the value to NFC, because macOS writes ö as
// two code points.
func newTag(key, value string) (portable.Tag, error) {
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
