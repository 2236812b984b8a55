package textfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// SyntaxError is a text that is not JSON, with the cause as a person would name it.
type SyntaxError struct {
	Position
	Cause string
}

func (e *SyntaxError) Error() string { return e.Position.String() + ": " + e.Cause }

// JSON reads text into a value, as [json.Unmarshal] does, and refuses what [CheckNames] does. An
// error says where the text is wrong and how to mend it, and repeats none of the values in it: they
// may be secrets.
func JSON(text []byte, into any) error {
	if err := Valid(text); err != nil {
		return err
	}
	err := json.Unmarshal(text, into)
	if wrong, ok := errors.AsType[*json.SyntaxError](err); ok {
		return explain(text, wrong)
	}
	if err != nil {
		return misfitted(err, func(offset int) Position { return PositionOf(text, offset) })
	}
	return CheckNames(text, into)
}

// StrictJSON is [JSON] for a text that may be made from another one, which at finds the
// places in. Names that the value does not know are refused.
func StrictJSON(text []byte, into any, at func(offset int) Position) error {
	if err := CheckJSON(text); err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	if err == nil {
		if twice := findDuplicate(text, into); twice != nil {
			return &SyntaxError{at(twice.at), twice.cause(at(twice.first))}
		}
		return nil
	}
	if _, name, ok := strings.Cut(err.Error(), "json: unknown field "); ok {
		return &SyntaxError{at(bytes.Index(text, []byte(name+":"))), name + " is not known here"}
	}
	return misfitted(err, at)
}

// CheckJSON reports what is wrong with a text that is passed on as it is.
func CheckJSON(text []byte) error {
	if !json.Valid(text) {
		return JSON(text, new(any))
	}
	return Valid(text)
}

var kinds = map[reflect.Kind]string{
	reflect.String: "a string in quotation marks", reflect.Bool: "true or false", reflect.Slice: "a list in [ ]",
	reflect.Struct: "an object in { }", reflect.Map: "an object in { }",
}

// misfitted says which value is not of the type that it has to be.
func misfitted(cause error, at func(offset int) Position) error {
	err, ok := errors.AsType[*json.UnmarshalTypeError](cause)
	if !ok {
		return cause
	}
	want, known := kinds[err.Type.Kind()]
	if !known {
		want = "a number"
	}
	field := cmp.Or(FieldPath(err), "the document")
	got, _, _ := strings.Cut(err.Value, " ")                        // the rest is the value
	if want == "a number" && (got == "number" || got == "string") { // YAML takes 0100 for a text
		return fmt.Errorf("line %d: %s has to be a whole number in the valid range, written in digits only, without quotation marks or leading zeros", at(int(err.Offset)).Line, field)
	}
	return fmt.Errorf("line %d: %s has to be %s; it is of type %s", at(int(err.Offset)).Line, field, want, got)
}

// FieldPath returns the names that lead to a value of the wrong type. It omits the list indexes.
func FieldPath(err *json.UnmarshalTypeError) string {
	isIndex := func(name string) bool { return strings.Trim(name, "0123456789") == "" }
	return strings.Join(slices.DeleteFunc(strings.Split(err.Field, "."), isIndex), ".")
}

// explain returns the position and the cause of a syntax error. The decoder reports the last byte of the wrong character or
// escape sequence.
func explain(text []byte, err *json.SyntaxError) error {
	at := int(err.Offset) - 1
	if cutOff := strings.Contains(err.Error(), "unexpected end"); cutOff {
		return cutOffAt(text)
	}
	at = min(max(at, 0), len(text)-1)
	if strings.Contains(err.Error(), "escape") {
		at = bytes.LastIndexByte(text[:at], '\\') + 1
		return &SyntaxError{PositionOf(text, at), `a backslash in a string has to be written twice: \\`}
	}
	for at > 0 && !utf8.RuneStart(text[at]) {
		at--
	}
	if comma := lastByte(text, at); text[at] == '}' || text[at] == ']' {
		if comma >= 0 && text[comma] == ',' {
			return &SyntaxError{PositionOf(text, comma), "there is a comma after the last item: remove it"}
		}
	}
	return &SyntaxError{PositionOf(text, at), cause(text, at, err.Error())}
}

// lastByte returns the index of the last byte before at that is no white space, or -1.
func lastByte(text []byte, at int) int { return len(bytes.TrimRight(text[:at], " \t\r\n")) - 1 }

// cause names what stands at a place where no JSON can go on; state is what the decoder
// was looking for.
func cause(text []byte, at int, state string) string {
	rest := text[at:]
	r, _ := utf8.DecodeRune(rest)
	switch {
	case strings.Contains(state, "in string"):
		return "a string continues past the end of its line, or contains a tab: is its closing quotation mark missing?"
	case bytes.HasPrefix(rest, []byte("```")):
		return "there is a code fence (```): remove its lines"
	case r == '<' && lastByte(text, at) < 0:
		return "it is a page in HTML or XML, not JSON: was it saved from a browser, or is it an error message?"
	case r == '%' && lastByte(text, at) < 0:
		return "it is percent-encoded, like policies in IAM API responses: decode it first"
	case strings.ContainsRune("“”„‟″‘’‚‛′", r):
		return fmt.Sprintf("there is a typographic quotation mark %c: write a plain one, \"", r)
	case r == '\'':
		return "there is a single quotation mark: write a double one, \""
	case bytes.HasPrefix(rest, []byte("//")), bytes.HasPrefix(rest, []byte("/*")), r == '#':
		return "there is a comment, which JSON does not have: remove it"
	case unicode.IsSpace(r) || unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("there is a special space or an invisible character (%U): write a plain space", r)
	case strings.Contains(state, "after top-level value"):
		return "text follows the end of the JSON value: remove it, or save it as a separate file"
	case strings.Contains(state, "after object key:value pair"), strings.Contains(state, "after array element"):
		return "a comma is missing before this"
	case strings.Contains(state, "after object key"):
		return "a colon is missing before this"
	case unicode.IsLetter(r):
		return "it is not JSON from here on: names and strings need quotation marks"
	}
	return fmt.Sprintf("%q is not allowed here: it is not JSON", r)
}

// cutOffAt says of a text that ends too early what was open.
func cutOffAt(text []byte) error {
	if len(bytes.TrimSpace(text)) == 0 {
		return &SyntaxError{Position{1, 1}, "it is empty"}
	}
	end := PositionOf(text, lastByte(text, len(text))+1)
	open, inText := unclosed(text)
	switch {
	case inText:
		return &SyntaxError{end, fmt.Sprintf("it ends within the string that begins at %s: was it cut off?", PositionOf(text, open))}
	case open >= 0:
		return &SyntaxError{end, fmt.Sprintf("it ends before the %c of %s is closed: was it cut off?", text[open], PositionOf(text, open))}
	}
	return &SyntaxError{end, "it ends too early: was it cut off?"}
}

// unclosed returns the place of the last bracket or quotation mark that is not closed.
func unclosed(text []byte) (at int, inText bool) {
	var open []int
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inText && c == '\\':
			i++
		case c == '"' && inText:
			inText, open = false, open[:len(open)-1]
		case c == '"':
			inText, open = true, append(open, i)
		case inText:
		case c == '{' || c == '[':
			open = append(open, i)
		case c == '}' || c == ']':
			open = open[:max(len(open)-1, 0)]
		}
	}
	if len(open) == 0 {
		return -1, false
	}
	return open[len(open)-1], inText
}

// Value is a JSON value in a longer text.
type Value struct {
	json.RawMessage
	text []byte
	at   int // its first byte
}

// Position is where the value begins.
func (v Value) Position() Position { return v.position(0) }

func (v Value) position(offset int) Position { return PositionOf(v.text, v.at+offset) }

// Read is [JSON] for the value. An error names the place in the whole text.
func (v Value) Read(into any) error {
	if err := json.Unmarshal(v.RawMessage, into); err != nil {
		return misfitted(err, v.position)
	}
	if twice := findDuplicate(v.RawMessage, into); twice != nil {
		return &SyntaxError{v.position(twice.at), twice.cause(v.position(twice.first))}
	}
	return nil
}

// JSONValues returns the values in a text that has one after the other, as a loop of
// commands writes them, and those in lists one by one.
func JSONValues(text []byte) (values []Value, err error) {
	if err := cmp.Or(Valid(text), CheckDepth(text)); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	for {
		var value json.RawMessage
		begin := decoder.InputOffset()
		err := decoder.Decode(&value)
		switch {
		case errors.Is(err, io.EOF):
			return values, nil
		case err != nil:
			// What was read is blank now, so that the rest is wrong at the same place.
			rest := bytes.Map(blank, text[:begin])
			return nil, CheckJSON(append(rest, text[begin:]...))
		}
		values = Value{value, text, int(decoder.InputOffset()) - len(value)}.appendTo(values)
	}
}

// appendTo appends the value, or the items of a list.
func (v Value) appendTo(all []Value) []Value {
	if v.RawMessage[0] != '[' {
		return append(all, v)
	}
	items := json.NewDecoder(bytes.NewReader(v.RawMessage))
	for _, err := items.Token(); err == nil && items.More(); {
		var item json.RawMessage
		if err = items.Decode(&item); err == nil { // as ever: the list is valid
			all = Value{item, v.text, v.at + int(items.InputOffset()) - len(item)}.appendTo(all)
		}
	}
	return all
}

// blank returns a space for every character but the end of a line.
func blank(r rune) rune {
	if r == '\n' {
		return r
	}
	return ' '
}
