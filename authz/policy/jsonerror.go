package policy

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/doorward/doorward/internal/jsonfault"
)

// explainSyntax returns the error for a text that is not JSON. It quotes nothing from a string.
func explainSyntax(src string) *Error {
	fault := jsonfault.Find([]byte(src))
	wrong, right := describeFault(src, fault)
	pos := Position{1, 1}.after(src[:fault.Offset])
	switch fault.Kind {
	case jsonfault.InvalidEscape:
		pos.Column += len(`\`)
	case jsonfault.LoneSurrogate:
		pos.Column += len(`\uXXXX`)
	}
	return &Error{Statement: -1, Pos: pos, Wrong: wrong, Right: right}
}

func describeFault(src string, fault jsonfault.Fault) (wrong, right string) {
	if r, size := utf8.DecodeRuneInString(src[fault.Offset:]); r == utf8.RuneError && size == 1 {
		return "the text is not UTF-8", "encode the document as UTF-8"
	}
	switch fault.Kind {
	case jsonfault.WantEnd:
		return "there is text after the document's last brace", "a policy is one JSON object and nothing else"
	case jsonfault.WantQuote:
		return "the text ends inside a string", "expected a closing quote"
	case jsonfault.LeadingZero:
		return "this is not a JSON number", "use digits without leading zeros"
	case jsonfault.ControlCharacter:
		return "there is a control character inside a string", `write it as an escape such as \n`
	case jsonfault.InvalidEscape:
		return "this escape sequence is not valid", `escapes are \" \\ \/ \b \f \n \r \t and \uXXXX`
	case jsonfault.LoneSurrogate:
		return "a surrogate pair is incomplete", `a character above U+FFFF is two \u escapes`
	case jsonfault.WantName:
		return describeUnexpected(src, fault.Offset, "a name in double quotes")
	case jsonfault.WantColon:
		return describeUnexpected(src, fault.Offset, "a colon")
	case jsonfault.WantDigit:
		return describeUnexpected(src, fault.Offset, "a digit")
	case jsonfault.WantComma:
		return describeUnexpected(src, fault.Offset, "a comma or "+closingBrackets[src[fault.Open]])
	}
	return describeUnexpected(src, fault.Offset, "a value")
}

var closingBrackets = map[byte]string{'{': "'}'", '[': "']'"}

func describeUnexpected(src string, at int, want string) (wrong, right string) {
	r, size := utf8.DecodeRuneInString(src[at:])
	switch {
	case size == 0:
		return "the text ends here", "expected " + want
	case strings.ContainsRune("}]", r) && strings.HasSuffix(strings.TrimRight(src[:at], whiteSpace), ","):
		return "there is a comma before " + strconv.QuoteRune(r), "remove it: no item follows"
	case strings.ContainsRune("/#", r):
		return "there is a comment", "remove it: JSON does not allow comments"
	case strings.ContainsRune("'‘’“”„", r):
		want = `a plain double quotation mark, "`
	}
	return "found " + strconv.QuoteRune(r), "expected " + want
}
