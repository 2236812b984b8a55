package textfile

import (
	"bytes"
	"cmp"
	"encoding"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/doorward/doorward/internal/jsonfault"
)

// SyntaxError is a text that is not JSON, with the cause as a person would name it.
type SyntaxError struct {
	Position
	Cause string
}

func (e *SyntaxError) Error() string { return e.Position.String() + ": " + e.Cause }

// UnknownNameError is a name for which the target has no field.
type UnknownNameError struct {
	Position
	Name string
}

func (e *UnknownNameError) Error() string {
	return fmt.Sprintf("%s: %q is not known here", e.Position, e.Name)
}

// TypeError is a value that its field cannot store.
type TypeError struct {
	Position
	Field  string // the names that lead to the value, without list indexes
	Got    string // the JSON type
	Number string // the value, if it is a number for a numeric field; Error omits it
	want   reflect.Type
}

func (e *TypeError) Error() string {
	field := cmp.Or(e.Field, "the document")
	want := cmp.Or(goKinds[e.want.Kind()], "a number")
	if want == "a number" && (e.Got == "number" || e.Got == "string") { // YAML takes 0100 for a text
		return fmt.Sprintf("line %d: %s has to be a whole number in the valid range, written in digits only, without quotation marks or leading zeros", e.Line, field)
	}
	return fmt.Sprintf("line %d: %s has to be %s; it is of type %s", e.Line, field, want, e.Got)
}

var goKinds = map[reflect.Kind]string{
	reflect.String: "a string in quotation marks", reflect.Bool: "true or false", reflect.Slice: "a list in [ ]",
	reflect.Struct: "an object in { }", reflect.Map: "an object in { }",
}

var jsonKinds = map[jsontext.Kind]string{'"': "string", '0': "number", 't': "bool", 'f': "bool", 'n': "null", '[': "array", '{': "object"}

// explainValue converts the error for a valid text that does not fit its target.
func explainValue(err error, at func(offset int) Position) error {
	e, isSemantic := errors.AsType[*json.SemanticError](err)
	if !isSemantic {
		return err
	}
	position := at(int(e.ByteOffset))
	if errors.Is(e.Err, json.ErrUnknownName) {
		return &UnknownNameError{position, e.JSONPointer.LastToken()}
	}
	isIndex := func(name string) bool { return strings.Trim(name, "0123456789") == "" }
	path := slices.DeleteFunc(slices.Collect(e.JSONPointer.Tokens()), isIndex)
	misfit := &TypeError{Position: position, Field: strings.Join(path, "."), Got: jsonKinds[e.JSONKind], want: e.GoType}
	if inner, isInner := errors.AsType[*jsonv1.UnmarshalTypeError](e.Err); isInner { // from an UnmarshalJSON method
		misfit.want = inner.Type
		misfit.Got, _, _ = strings.Cut(inner.Value, " ") // the rest is the value
	} else if e.Err != nil && hasOwnDecoder(e.GoType) {
		return e.Err
	} else if e.JSONKind == '0' {
		misfit.Number = string(e.JSONValue)
	}
	return misfit
}

func hasOwnDecoder(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[json.Unmarshaler]()) || pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// checkSyntax returns a [SyntaxError] unless the text is one JSON value.
func checkSyntax(text []byte, at func(offset int) Position) error {
	fault := jsonfault.Find(text, jsontext.AllowInvalidUTF8(true))
	before, rest := bytes.TrimRight(text[:fault.Offset], " \t\r\n"), text[fault.Offset:]
	switch {
	case fault.Kind == jsonfault.None:
		return nil
	case fault.Kind == jsonfault.InvalidEscape:
		return &SyntaxError{at(fault.Offset + 1), `a backslash in a string has to be written twice: \\`}
	case fault.Kind == jsonfault.LeadingZero:
		return &SyntaxError{at(len(bytes.TrimRight(before, "0123456789"))), "a number has a leading zero: remove it, or put the value in quotation marks"}
	case len(rest) == 0:
		return &SyntaxError{at(len(before)), describeEnd(before, fault, at)}
	case bytes.HasSuffix(before, []byte(",")) && (rest[0] == '}' || rest[0] == ']'):
		return &SyntaxError{at(len(before) - 1), "there is a comma after the last item: remove it"}
	}
	return &SyntaxError{at(fault.Offset), describeUnexpected(rest, fault.Kind, len(before) == 0)}
}

// describeUnexpected names the cause of a fault with which rest begins.
func describeUnexpected(rest []byte, kind jsonfault.Kind, isFirst bool) string {
	r, _ := utf8.DecodeRune(rest)
	switch {
	case kind == jsonfault.ControlCharacter:
		return "a string continues past the end of its line, or contains a tab: add its closing quotation mark, or write \\n or \\t"
	case bytes.HasPrefix(rest, []byte("```")):
		return "there is a code fence (```): remove its lines"
	case r == '<' && isFirst:
		return "it is a page in HTML or XML, not JSON: was it saved from a browser, or is it an error message?"
	case r == '%' && isFirst:
		return "it is percent-encoded, like policies in IAM API responses: decode it first"
	case strings.ContainsRune("“”„‟″‘’‚‛′", r):
		return fmt.Sprintf("there is a typographic quotation mark %c: write a plain one, \"", r)
	case r == '\'':
		return "there is a single quotation mark: write a double one, \""
	case bytes.HasPrefix(rest, []byte("//")), bytes.HasPrefix(rest, []byte("/*")), r == '#':
		return "there is a comment, which JSON does not have: remove it"
	case unicode.IsSpace(r) || unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("there is a special space or an invisible character (%U): write a plain space", r)
	case kind == jsonfault.WantEnd:
		return "text follows the end of the JSON value: remove it, or save it as a separate file"
	case kind == jsonfault.WantComma:
		return "a comma is missing before this"
	case kind == jsonfault.WantColon:
		return "a colon is missing before this"
	case unicode.IsLetter(r):
		return "it is not JSON from here on: names and strings need quotation marks"
	}
	return fmt.Sprintf("%q is not allowed here: it is not JSON", r)
}

// describeEnd names what is open in a text that ends too early.
func describeEnd(text []byte, fault jsonfault.Fault, at func(offset int) Position) string {
	switch {
	case len(text) == 0:
		return "it is empty"
	case fault.Kind == jsonfault.WantQuote:
		return fmt.Sprintf("it ends within the string that begins at %s: was it cut off?", at(fault.Open))
	case fault.Open >= 0:
		return fmt.Sprintf("it ends before the %c of %s is closed: was it cut off?", text[fault.Open], at(fault.Open))
	}
	return "it ends too early: was it cut off?"
}
