package effect

import (
	"reflect"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// column is a field of a record with its declaration, which is zero if the field has none. Such a field cannot be set or changed: it
// yields [Undeclared], which no rule allows.
type column struct {
	record.Declaration
	index int
	name  string // as TYPE.FIELD
}

// columns has every field of every record type, declared or not.
var columns = columnsOf(record.DeclarationOf)

func columnsOf(lookup func(reflect.Type, string) (record.Declaration, bool)) map[reflect.Type][]column {
	all := map[reflect.Type][]column{}
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		t := slot.Type.Elem()
		if t.Kind() != reflect.Struct {
			continue
		}
		for f := range t.Fields() {
			declared, _ := lookup(t, f.Name)
			all[t] = append(all[t], column{declared, f.Index[0], t.Name() + "." + f.Name})
		}
	}
	return all
}

// recordIn returns the record that a change writes, or the zero Value if the change is empty.
func recordIn(c *iam.Change) reflect.Value {
	slots := reflect.ValueOf(c).Elem()
	for i := range slots.NumField() {
		if slot := slots.Field(i); !slot.IsNil() {
			return slot.Elem()
		}
	}
	return reflect.Value{}
}

// equal compares two values of a field. An empty list equals a nil list.
func equal(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Slice:
		if a.Len() != b.Len() {
			return false
		}
		for i := range a.Len() {
			if !equal(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	case reflect.Pointer:
		return a.Pointer() == b.Pointer() || !a.IsNil() && !b.IsNil() && equal(a.Elem(), b.Elem())
	case reflect.Struct:
		for i := range a.NumField() {
			if !equal(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	}
	return a.Equal(b)
}

// same compares two records or parts of records.
func same[T any](a, b *T) bool { return equal(reflect.ValueOf(a), reflect.ValueOf(b)) }
