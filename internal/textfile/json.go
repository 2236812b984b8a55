package textfile

import (
	"bytes"
	"cmp"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
)

// lenient accepts what package encoding/json accepts, such as names in another letter case, but returns the typed errors of v2.
var lenient = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false))

// JSON is [Unmarshal] for a text that must be valid UTF-8.
func JSON(text []byte, into any) error {
	if err := Valid(text); err != nil {
		return err
	}
	return Unmarshal(text, into)
}

// StrictJSON is [JSON] for a text that may be made from another one, which at finds the
// places in. Names that the value does not know are refused.
func StrictJSON(text []byte, into any, at func(offset int) Position) error {
	if err := Valid(text); err != nil {
		return err
	}
	return unmarshal(text, into, at, json.RejectUnknownMembers(true))
}

// CheckJSON reports what is wrong with a text that is passed on as it is.
func CheckJSON(text []byte) error {
	if err := Valid(text); err != nil {
		return err
	}
	return checkSyntax(text, locateIn(text, 0))
}

// IsUnicode reports whether the strings of a valid JSON text have no invalid UTF-8 and no half of a surrogate pair. [Unmarshal]
// replaces both with U+FFFD, and so would change a secret.
func IsUnicode(text []byte) bool {
	return jsontext.Value(text).IsValid(jsontext.AllowDuplicateNames(true))
}

// Unmarshal decodes text as package encoding/json does, but rejects a duplicate name whose values would be merged. An error
// has the position and the remedy, and quotes no value, which can be a secret.
func Unmarshal(text []byte, into any, options ...json.Options) error {
	return unmarshal(text, into, locateIn(text, 0), options...)
}

func unmarshal(text []byte, into any, at func(offset int) Position, options ...json.Options) error {
	all := json.JoinOptions(lenient, jsontext.AllowDuplicateNames(false), json.JoinOptions(options...))
	err := json.Unmarshal(text, into, all)
	if err == nil {
		return nil
	}
	if err := checkSyntax(text, at); err != nil {
		return err
	}
	if errors.Is(err, jsontext.ErrDuplicateName) {
		if err := checkNames(text, into, at); err != nil {
			return err
		}
		err = json.Unmarshal(text, into, all, jsontext.AllowDuplicateNames(true)) // only names that into ignores are repeated, as in the output of Ceph
	}
	return explainValue(err, at)
}

// locateIn returns a function that converts an offset after start to a position in text.
func locateIn(text []byte, start int) func(offset int) Position {
	return func(offset int) Position { return PositionOf(text, start+offset) }
}

// Value is a JSON value in a longer text.
type Value struct {
	jsonv1.RawMessage
	text []byte
	at   int // its first byte
}

// Position is where the value begins.
func (v Value) Position() Position { return PositionOf(v.text, v.at) }

// Read is [JSON] for the value. An error names the place in the whole text.
func (v Value) Read(into any) error { return unmarshal(v.RawMessage, into, locateIn(v.text, v.at)) }

// JSONValues returns the values in a text that has one after the other, as a loop of
// commands writes them, and those in lists one by one.
func JSONValues(text []byte) (values []Value, err error) {
	if err := Valid(text); err != nil {
		return nil, err
	}
	if err := CheckDepth(text); err != nil {
		return nil, err
	}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(text), lenient)
	begin := 0 // of the current top-level value
	for err == nil {
		if decoder.StackDepth() == 0 {
			begin = int(decoder.InputOffset())
		}
		if kind := decoder.PeekKind(); kind == '[' || kind == ']' {
			_, err = decoder.ReadToken()
			continue
		}
		var value jsontext.Value
		value, err = decoder.ReadValue()
		if err == nil {
			values = append(values, Value{value.Clone(), text, int(decoder.InputOffset()) - len(value)})
		}
	}
	if errors.Is(err, io.EOF) {
		return values, nil
	}
	return nil, cmp.Or(checkSyntax(text[begin:], locateIn(text, begin)), err)
}
