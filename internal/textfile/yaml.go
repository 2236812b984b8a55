package textfile

import (
	"bytes"
	"fmt"
	"unicode"
	"unicode/utf8"
)

// ExplainYAML returns what is probably the cause of err, with which a text was refused as
// YAML, or err itself.
func ExplainYAML(text []byte, err error) error {
	at := 0
	for line := range bytes.Lines(text) {
		indent := len(line) - len(bytes.TrimLeft(line, " \t"))
		special := bytes.IndexFunc(line, func(r rune) bool {
			return r > unicode.MaxLatin1 && unicode.Is(unicode.Cf, r) || r > 0x7F && unicode.IsSpace(r)
		})
		switch {
		case len(bytes.TrimSpace(line)) == 0 || line[indent] == '#':
		case bytes.HasPrefix(line, []byte("```")):
			return &SyntaxError{PositionOf(text, at), "there is a code fence (```): remove its lines"}
		case bytes.Contains(line[:indent], []byte("\t")):
			return &SyntaxError{PositionOf(text, at+bytes.IndexByte(line, '\t')), "there is a tab before the text of a line: YAML requires spaces for indentation"}
		case special >= 0:
			r, _ := utf8.DecodeRune(line[special:])
			return &SyntaxError{PositionOf(text, at+special), fmt.Sprintf("there is a special space or an invisible character (%U): write a plain space", r)}
		}
		at += len(line)
	}
	return err
}
