package textfile

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"unicode"
)

// CheckNames rejects valid JSON in which an object has a duplicate name, as after two files were merged by hand. Package
// json would decode both values into one: the first user of the second list would inherit fields from a user of the first
// list.
//
// Struct field names are compared ignoring case, as in package json, and names that into does not have are not checked. All
// other names are compared exactly.
func CheckNames(text []byte, into any) error {
	if twice := findDuplicate(text, into); twice != nil {
		return &SyntaxError{PositionOf(text, twice.at), twice.cause(PositionOf(text, twice.first))}
	}
	return nil
}

// Twice returns the message for a duplicate name; first is the position of its first occurrence.
func Twice(name string, first Position) string {
	return fmt.Sprintf("%q appears twice, first at %s: merge the two, or remove one", name, first)
}

// duplicate is a name that occurs twice in an object, with both offsets.
type duplicate struct {
	name      string
	first, at int
}

func (t *duplicate) cause(first Position) string { return Twice(t.name, first) }

func findDuplicate(text []byte, into any) *duplicate {
	s := nameScanner{text: text}
	s.value(reflect.TypeOf(into))
	return s.found
}

// nameScanner scans valid JSON. It stops at the first duplicate name.
type nameScanner struct {
	text  []byte
	at    int
	found *duplicate
}

// next returns the byte after white space, 0 at the end.
func (s *nameScanner) next() byte {
	for ; s.at < len(s.text); s.at++ {
		if c := s.text[s.at]; c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// value skips a value that is decoded into type t; nil means any type.
func (s *nameScanner) value(t reflect.Type) {
	t = derefType(t)
	switch s.next() {
	case '{':
		s.object(t)
	case '[':
		var of reflect.Type
		if t != nil && (t.Kind() == reflect.Slice || t.Kind() == reflect.Array) {
			of = t.Elem()
		}
		s.items(']', func() { s.value(of) })
	case '"':
		s.string()
	default:
		s.at++ // also a misplaced bracket, so that the scan of invalid text ends
		for s.at < len(s.text) && !bytes.ContainsRune([]byte(",]} \n\t\r"), rune(s.text[s.at])) {
			s.at++
		}
	}
}

// items calls item for each item between the brackets.
func (s *nameScanner) items(end byte, item func()) {
	s.at++
	for s.found == nil {
		switch s.next() {
		case 0:
			return
		case end:
			s.at++
			return
		case ',':
			s.at++
		default:
			item()
		}
	}
}

func (s *nameScanner) object(t reflect.Type) {
	var fields map[string]reflect.Type
	var of reflect.Type
	switch {
	case t == nil:
	case t.Kind() == reflect.Struct:
		fields = fieldsOf(t)
	case t.Kind() == reflect.Map:
		of = t.Elem()
	}
	var seen names
	s.items('}', func() {
		at := s.at
		name, of := s.string(), of
		if fields != nil {
			name = foldName(name)
			of = fields[name]
		}
		if fields == nil || of != nil {
			if first, again := seen.add(name, at); again {
				s.at = at
				s.found = &duplicate{s.string(), first, at}
				return
			}
		}
		if s.next() == ':' {
			s.at++
		}
		s.value(of)
	})
}

// string consumes a string and returns its value.
func (s *nameScanner) string() string {
	begin, plain := s.at, true
	for s.at++; s.at < len(s.text) && s.text[s.at] != '"'; s.at++ {
		if s.text[s.at] == '\\' {
			plain = false
			s.at++
		}
	}
	s.at = min(s.at+1, len(s.text))
	quoted := s.text[begin:s.at]
	if plain {
		return string(bytes.Trim(quoted, `"`))
	}
	var text string
	if json.Unmarshal(quoted, &text) != nil {
		return string(quoted)
	}
	return text
}

// names holds the names of one object, with their offsets. Most objects have few names.
type names struct {
	few  []namePosition
	many map[string]int
}

type namePosition struct {
	name string
	at   int
}

const fewNames = 16

// add adds a name. For a duplicate, it returns the offset of the first occurrence.
func (n *names) add(name string, at int) (first int, again bool) {
	if n.many != nil {
		if first, again = n.many[name]; !again {
			n.many[name] = at
		}
		return first, again
	}
	for _, p := range n.few {
		if p.name == name {
			return p.at, true
		}
	}
	if n.few = append(n.few, namePosition{name, at}); len(n.few) > fewNames {
		n.many = make(map[string]int, 2*len(n.few))
		for _, p := range n.few {
			n.many[p.name] = p.at
		}
	}
	return 0, false
}

var (
	unmarshaler     = reflect.TypeFor[json.Unmarshaler]()
	textUnmarshaler = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// derefType returns a type without pointers, or nil for an interface or a type with a custom unmarshaler.
func derefType(t reflect.Type) reflect.Type {
	for t != nil && t.Kind() == reflect.Pointer {
		if t.Implements(unmarshaler) {
			return nil
		}
		t = t.Elem()
	}
	if t == nil || t.Kind() == reflect.Interface || reflect.PointerTo(t).Implements(unmarshaler) || reflect.PointerTo(t).Implements(textUnmarshaler) {
		return nil
	}
	return t
}

var fieldsByType sync.Map // of reflect.Type: map[string]reflect.Type

// fieldsOf returns the types of a struct's fields, by their folded names in JSON.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if known, ok := fieldsByType.Load(t); ok {
		return known.(map[string]reflect.Type)
	}
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case !f.IsExported(), f.Tag.Get("json") == "-", f.Anonymous && name == "" && derefType(f.Type) != nil && derefType(f.Type).Kind() == reflect.Struct:
			continue // ignored, or an embedded struct whose fields are decoded
		case name == "":
			name = f.Name
		}
		fields[foldName(name)] = f.Type
	}
	fieldsByType.Store(t, fields)
	return fields
}

// foldName returns a name as package json compares it: K, k and the Kelvin sign are equal.
func foldName(name string) string {
	for i := 0; i < len(name); i++ {
		if c := name[i]; c < 'a' && c != '_' && (c < '0' || c > '9') || c > 'z' {
			return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, name)
		}
	}
	return name
}
