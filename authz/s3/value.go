package s3

import (
	"strings"
	"unicode/utf8"

	"github.com/doorward/doorward/iam"
)

// valueForm is the syntax of a value that reaches the S3 server. Servers build file paths and response headers from such
// values, so every table that lists a forwarded name also gives its form. The zero valueForm accepts nothing.
type valueForm uint8

const (
	emptyForm   valueForm = iota + 1 // a subresource
	numberForm                       // decimal digits
	keywordForm                      // constants of the S3 API, separated by commas
	base64Form                       // a checksum or an encryption key
	idForm                           // an opaque ID that a server has issued; see [CheckID]
	keyForm                          // an object key, or a part of one
	textForm                         // any text that an HTTP header can carry
)

// maxID is the maximum length of an ID in bytes (S3 user guide, version IDs).
const maxID = 1024

// valueForms defines each form. An empty value has every form, because servers treat it as absent.
var valueForms = [...]struct {
	accepts     func(string) bool
	description string
}{
	0:           {func(string) bool { return false }, "not sent"},
	emptyForm:   {func(s string) bool { return s == "" }, "empty"},
	numberForm:  {func(s string) bool { return only(s, digitByte) }, "a non-negative integer"},
	keywordForm: {func(s string) bool { return hasOnly(s, "_-:,. ") && !Dotted(s) }, "a keyword of the S3 API"},
	base64Form:  {func(s string) bool { return hasOnly(s, "+/=-_") }, "base64-encoded"},
	idForm:      {isID, "an ID as the S3 server returned it, without spaces, percent signs, backslashes, or . or .. segments"},
	keyForm:     {func(s string) bool { return utf8.ValidString(s) && strings.IndexByte(s, 0) < 0 }, "UTF-8 without NUL bytes"},
	textForm:    {isHeaderText, "text without control characters"},
}

// check returns an error if value does not have the form. The error omits the value, which may be an encryption key.
func (f valueForm) check(name, value string) error {
	if valueForms[f].accepts(value) {
		return nil
	}
	return iam.Errorf(InvalidArgument, "%s is invalid: it must be %s", name, valueForms[f].description)
}

// CheckID returns an error if id cannot be an upload ID or a version ID. Real IDs contain slashes, dots, plus signs and
// equals signs. Some servers append an ID to a file path, so it must not have a dot segment. It cannot hide one in another
// encoding, because it consists of visible ASCII characters other than the percent sign and the backslash.
func CheckID(name, id string) error { return idForm.check(name, id) }

func isID(id string) bool {
	for i := range len(id) {
		if c := id[i]; c <= ' ' || c > '~' || c == '%' || c == '\\' {
			return false
		}
	}
	return id == "" || len(id) <= maxID && strings.Trim(id, "/") != "" && !Dotted(id)
}

// hasOnly reports whether s consists of ASCII letters, digits and the given punctuation.
func hasOnly(s, punctuation string) bool {
	for i := range len(s) {
		c := s[i]
		if !('0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z') && strings.IndexByte(punctuation, c) < 0 {
			return false
		}
	}
	return true
}

func isHeaderText(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' && c != '\t' || c == 0x7f {
			return false
		}
	}
	return true
}
