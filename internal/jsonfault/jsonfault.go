// Package jsonfault locates and classifies the syntax error of a JSON text, so that callers can write their own messages.
// Those of package jsontext can quote a part of a string, which can be a secret.
package jsonfault

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"regexp"
)

// Kind is what the text lacks at an offset, or what is invalid there.
type Kind int

// The kinds of faults.
const (
	None Kind = iota

	WantValue
	WantName
	WantColon
	WantComma // or the closing bracket
	WantDigit
	WantQuote // the text ends inside a string
	WantEnd   // text follows the value

	LeadingZero      // the offset is after the number's digits
	ControlCharacter // inside a string
	InvalidEscape    // the offset is that of the backslash
	LoneSurrogate    // the offset is that of the backslash
	InvalidUTF8      // inside a string
)

// Fault is the first syntax error of a text.
type Fault struct {
	Kind   Kind
	Offset int // the length of the text if it ends too early
	Open   int // the offset of the innermost bracket or quotation mark that is not closed, or -1
}

// Find returns the first syntax error of a text. A duplicate name is none.
func Find(text []byte, options ...jsontext.Options) Fault {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(text), append(options, jsontext.AllowDuplicateNames(true))...)
	open := []int{-1}
	for {
		token, err := decoder.ReadToken()
		end := int(decoder.InputOffset())
		switch {
		case err != nil:
			return classify(text, decoder, err, open[len(open)-1])
		case token.Kind() == '{' || token.Kind() == '[':
			open = append(open, end-1)
		case token.Kind() == '}' || token.Kind() == ']':
			open = open[:len(open)-1]
		}
		if len(open) > 1 {
			continue
		}
		if rest := skipSpace(text, end); rest < len(text) {
			return Fault{WantEnd, rest, -1}
		}
		return Fault{}
	}
}

// classify returns the fault after the last token that the decoder has read.
func classify(text []byte, decoder *jsontext.Decoder, err error, open int) Fault {
	end := int(decoder.InputOffset())
	at := skipSpace(text, end)
	container, length := decoder.StackIndex(decoder.StackDepth())
	isAfterName := container == '{' && length%2 == 1
	switch {
	case isAfterName && !hasByte(text, at, ":"):
		return Fault{WantColon, at, open}
	case at == end && hasByte(text, at, digits) && hasByte(text, at-1, "0"):
		return Fault{LeadingZero, len(text) - len(bytes.TrimLeft(text[at:], digits)), open}
	case !isAfterName && length > 0 && !hasByte(text, at, ","):
		return Fault{WantComma, at, open}
	case length > 0:
		at = skipSpace(text, at+1)
	}
	wrong := len(text)
	if e, isSyntactic := errors.AsType[*jsontext.SyntacticError](err); isSyntactic && !errors.Is(err, io.ErrUnexpectedEOF) {
		wrong = int(e.ByteOffset)
	}
	switch {
	case hasByte(text, at, `"`):
		return Fault{classifyInString(text[wrong:]), wrong, at}
	case container == '{' && !isAfterName:
		return Fault{WantName, at, open}
	case hasByte(text, at, "-"+digits):
		return Fault{WantDigit, wrong, open}
	case wrong == len(text):
		return Fault{WantValue, wrong, open}
	}
	return Fault{WantValue, at, open}
}

const digits = "0123456789"

var surrogate = regexp.MustCompile(`^\\u[dD][89a-fA-F][[:xdigit:]]{2}`)

// classifyInString returns the kind of fault with which the rest of a string begins.
func classifyInString(rest []byte) Kind {
	switch {
	case len(rest) == 0:
		return WantQuote
	case surrogate.Match(rest):
		return LoneSurrogate
	case rest[0] == '\\':
		return InvalidEscape
	case rest[0] < ' ':
		return ControlCharacter
	}
	return InvalidUTF8
}

func hasByte(text []byte, at int, oneOf string) bool {
	return 0 <= at && at < len(text) && bytes.ContainsAny(text[at:at+1], oneOf)
}

func skipSpace(text []byte, at int) int { return len(text) - len(bytes.TrimLeft(text[at:], " \t\r\n")) }
