package policy

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// isInvisible reports whether c is an invisible character that copy and paste can leave in text. Joiners are excluded,
// because some scripts and emoji need them.
func isInvisible(c rune) bool {
	return c == 0xAD || c == 0x200B || c == 0x200E || c == 0x200F || c == 0xFEFF || 0x202A <= c && c <= 0x202E || 0x2060 <= c && c <= 0x2069
}

// typographic maps characters that word processors substitute to the plain characters.
var typographic = map[rune]string{
	'‐': "-", '‑': "-", '‒': "-", '–': "-", '—': "-", '−': "-", '“': `"`, '”': `"`, '„': `"`, '‘': "'", '’': "'", '…': "...", '∗': "*", '＊': "*", '：': ":", '／': "/",
}

// describeOddCharacter describes a character that is probably unintended, and the remedy. Both are empty for other
// characters.
func describeOddCharacter(c rune) (what, right string) {
	switch plain := typographic[c]; {
	case isInvisible(c):
		return fmt.Sprintf("an invisible character (%U)", c), "remove it"
	case c > 0x7F && unicode.IsSpace(c):
		return fmt.Sprintf("a special space (%U)", c), "remove it, or write a plain space"
	case plain != "":
		return fmt.Sprintf("the character %c (%U)", c, c), "write " + plain
	}
	return "", ""
}

// isASCIIName reports whether a value of an element is an action, or begins with the name of a bucket.
func isASCIIName(element, text string) bool {
	return element == "Action" || element == "NotAction" || strings.HasPrefix(text, "arn:aws:s3:")
}

// describeOddInName is [describeOddCharacter] for a name. If such names are ASCII, any other character is odd, such as a Cyrillic о.
func describeOddInName(c rune, isASCII bool) (what, right string) {
	what, right = describeOddCharacter(c)
	if what == "" && isASCII && c > unicode.MaxASCII {
		return fmt.Sprintf("the character %c (%U)", c, c), "actions and the names of buckets have only ASCII characters"
	}
	return what, right
}

// findOddCharacters finds hard-to-see characters that copy and paste adds to an action, an ARN or a value. Object keys can
// contain almost any character, so in a key only invisible characters and trailing spaces are reported.
func (l *linter) findOddCharacters() {
	for _, t := range l.st.Actions.List {
		l.checkText(element("Action", l.st.Actions.Not), t, len(t.Value))
	}
	for _, t := range l.st.Resources.List {
		if l.checkText(element("Resource", l.st.Resources.Not), t, len(withoutObjectKey(t.Value))) {
			l.markDead(l.isDeadSpelling(t.Value))
		}
	}
	for _, c := range l.st.Conditions {
		for _, t := range c.Values {
			name := 0
			if isARNValue(t.Value) {
				name = len(t.Value)
			}
			l.checkText("Condition."+c.Operator.String(), t, name)
		}
	}
}

// withoutObjectKey returns the part of an S3 ARN before the object's key, and any other text whole.
func withoutObjectKey(text string) string {
	if strings.HasPrefix(text, "arn:aws:s3:") {
		text, _, _ = strings.Cut(text, "/")
	}
	return text
}

func isARNValue(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "arn:") }

// literalEscape matches an escape that was not decoded, as in YAML without double quotation marks.
var literalEscape = regexp.MustCompile(`\\u[0-9a-fA-F]{4}`)

// checkText checks one value. Its first name bytes are a name, in which every odd character is reported.
func (l *linter) checkText(element string, t Text, name int) (hasWarned bool) {
	if escape := literalEscape.FindString(t.Value); escape != "" {
		l.warn("character", element, t.Pos, "write the character itself, or in YAML put the value in double quotation marks",
			"%+q has the literal text %s, %s", t.Value, escape, l.describeRareMatch())
		return true
	}
	hasASCIIName, keyStart := isASCIIName(element, t.Value), len(withoutObjectKey(t.Value))
	for i, c := range t.Value {
		isASCII := hasASCIIName && i < keyStart
		if what, right := describeOddInName(c, isASCII); what != "" && (i < name || isInvisible(c)) {
			l.warn("character", element, t.Pos, right, "%+q has %s, %s", t.Value, what, l.describeRareMatch())
			return true
		}
	}
	if name == 0 || strings.TrimSpace(t.Value) == t.Value {
		return false
	}
	where := "ends"
	if strings.TrimRightFunc(t.Value, unicode.IsSpace) == t.Value {
		where = "begins"
	}
	l.warn("character", element, t.Pos, "remove it", "%+q %s with a space, %s", t.Value, where, l.describeRareMatch())
	return true
}

// describeRareMatch returns the end of a warning about a character that requests must contain for the statement to apply.
func (l *linter) describeRareMatch() string {
	return "which requests almost never contain, so the " + l.st.Effect.String() + " almost never applies"
}
