package textfile

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// FirstLine returns the first line of a text, and whether there is anything but white space below it.
func FirstLine(text []byte) (line string, more bool) {
	line, below, _ := strings.Cut(string(text), "\n")
	return line, strings.TrimSpace(below) != ""
}

// ReadLine returns the first line of a file with a secret, which has up to most bytes, however a
// program saved it. What is below it does not count.
func ReadLine(name string, most int64) (string, error) {
	text, err := Read(name, most)
	if err != nil {
		return "", err
	}
	line, _ := FirstLine(text)
	return line, nil
}

// ReadToken returns the token that is all of a file. White space is no part of one.
func ReadToken(name string, most int64) (string, error) {
	text, err := Read(name, most)
	return strings.TrimSpace(string(text)), err
}

// The reasons for which [Secret] refuses a text.
var (
	ErrNotOneLine = errors.New("a secret has to be one line, and nothing else")
	ErrBlankEnd   = errors.New("there is a space at its end, which would become part of the secret: remove it")
	ErrQuoted     = errors.New("there are quotation marks around it, which would become part of the secret: remove them (`docker run --env-file` keeps them, and shells do not)")
)

// Secret returns the secret that is all of a text, of which its last line end is no part. It refuses what
// programs add to one and nobody sees. For a secret that signs, ask [Quoted], too.
func Secret(text []byte) (string, error) {
	if err := Valid(text); err != nil {
		return "", err
	}
	secret := strings.TrimRight(string(text), "\r\n")
	switch {
	case secret == "" || strings.ContainsAny(secret, "\r\n"):
		return "", ErrNotOneLine
	case strings.TrimRight(secret, " \t") != secret:
		return "", ErrBlankEnd
	}
	return secret, nil
}

// quotes are the marks that open a quotation, each with those that may close it.
var quotes = map[rune]string{'"': `"`, '\'': `'`, '“': "”“", '”': "”", '„': "“”", '«': "»", '‘': "’"}

// Quoted reports whether there are quotation marks around the whole of a text.
func Quoted(text string) bool {
	first, size := utf8.DecodeRuneInString(text)
	last, _ := utf8.DecodeLastRuneInString(text)
	return len(text) > size && quotes[first] != "" && strings.ContainsRune(quotes[first], last)
}
