package textfile

import (
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// Twice returns the message for a duplicate name; first is the position of its first occurrence.
func Twice(name string, first Position) string {
	return fmt.Sprintf("%q appears twice, first at %s: merge the two, or remove one", name, first)
}

// checkNames rejects valid JSON in which two members of an object are decoded into one place, as after two files were merged by
// hand. The first user of the second list would inherit fields from a user of the first list.
//
// Package json finds such names too, but also rejects those that into ignores, and does not report the first occurrence.
func checkNames(text []byte, into any, at func(offset int) Position) error {
	c := nameChecker{text: text, at: at}
	scratch := reflect.New(reflect.TypeOf(into).Elem()).Interface()
	_ = json.Unmarshal(text, scratch, jsonv1.DefaultOptionsV1(), json.WithUnmarshalers(json.UnmarshalFromFunc(c.visit))) // it continues after a wrong type
	return c.err
}

// nameChecker records the names of the values that package json decodes.
type nameChecker struct {
	text    []byte
	at      func(offset int) Position
	parents []parent // of the current value, outermost first
	err     error
}

type parent struct {
	isStruct bool           // its names match in any letter case
	names    map[string]int // with their offsets
}

// visit is called before each value is decoded into target, and again for the element of a pointer or an interface.
func (c *nameChecker) visit(decoder *jsontext.Decoder, target any) error {
	if _, isOpaque := target.(json.Unmarshaler); isOpaque {
		return json.UnmarshalDecode(decoder, new(any))
	}
	depth := decoder.StackDepth()
	if kind, length := decoder.StackIndex(depth); kind == '{' && length%2 == 1 && c.err == nil {
		c.addName(&c.parents[depth-1], int(decoder.InputOffset()))
	}
	c.parents = append(c.parents[:depth], parent{isStruct: reflect.TypeOf(target).Elem().Kind() == reflect.Struct})
	return errors.ErrUnsupported // the default decoding continues
}

// addName adds the name that ends at an offset.
func (c *nameChecker) addName(p *parent, end int) {
	begin := bytes.LastIndexByte(c.text[:end-1], '"')
	for c.text[begin-1] == '\\' {
		begin = bytes.LastIndexByte(c.text[:begin], '"')
	}
	name, _ := jsontext.AppendUnquote(nil, c.text[begin:end]) // it replaces invalid UTF-8, as the decoder does
	key := string(name)
	if p.isStruct {
		key = strings.ToLower(strings.ToUpper(key))
	}
	if first, isKnown := p.names[key]; isKnown && first != begin {
		c.err = &SyntaxError{c.at(begin), Twice(string(name), c.at(first))}
	}
	if p.names == nil {
		p.names = map[string]int{}
	}
	p.names[key] = begin
}
