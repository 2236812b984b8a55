package textfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// FirstLine returns the first line of a text, and whether there is anything but white space below it.
func FirstLine(text []byte) (line string, more bool) {
	line, below, _ := strings.Cut(string(text), "\n")
	return line, strings.TrimSpace(below) != ""
}

// ReadLine returns the first line of a secret file of up to most bytes, in any encoding that [Read] supports. Later lines
// are ignored.
func ReadLine(name string, most int64) (string, error) {
	text, err := Read(name, most)
	if err != nil {
		return "", err
	}
	line, _ := FirstLine(text)
	return line, nil
}

// ReadToken returns the content of a token file, without surrounding white space.
func ReadToken(name string, most int64) (string, error) {
	text, err := Read(name, most)
	return strings.TrimSpace(string(text)), err
}

// The errors for invalid secrets.
var (
	ErrNotOneLine = errors.New("a secret has to be one line, and nothing else")
	ErrExtraLine  = errors.New("it has more than one line")
	ErrBlankEnd   = errors.New("there is a space at its end, which would become part of the secret: remove it")
	ErrQuoted     = errors.New("there are quotation marks around it, which would become part of the secret: remove them (`docker run --env-file` keeps them, and shells do not)")
)

// Secret returns text as a secret, without the line break and blank lines after it. It rejects invisible additions: more lines
// and trailing spaces. For a signing secret, also check [Quoted].
func Secret(text []byte) (string, error) {
	if err := Valid(text); err != nil {
		return "", err
	}
	lines := strings.Split(string(text), "\n")
	secret := strings.TrimRight(lines[0], "\r")
	extra := slices.IndexFunc(lines[1:], func(line string) bool { return strings.TrimSpace(line) != "" })
	switch {
	case secret == "" || strings.Contains(secret, "\r"):
		return "", ErrNotOneLine
	case extra >= 0:
		return "", fmt.Errorf("%w: remove line %d", ErrExtraLine, extra+2)
	case strings.TrimRight(secret, " \t") != secret:
		return "", ErrBlankEnd
	}
	return secret, nil
}

// quotes maps each opening quotation mark to the marks that can close it.
var quotes = map[rune]string{'"': `"`, '\'': `'`, '“': "”“", '”': "”", '„': "“”", '«': "»", '‘': "’"}

// Quoted reports whether text is enclosed in quotation marks.
func Quoted(text string) bool {
	first, size := utf8.DecodeRuneInString(text)
	last, _ := utf8.DecodeLastRuneInString(text)
	return len(text) > size && quotes[first] != "" && strings.ContainsRune(quotes[first], last)
}
