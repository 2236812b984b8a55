package history

import (
	"reflect"
	"slices"

	"github.com/doorward/doorward/iam"
)

// volatile are fields that change by themselves, so that nobody loses anything when they stay as they are.
var volatile = []string{"LastUsed", "LastAPI", "SignedIn", "Updated", "Next", "Written"}

// merge takes a change of a record back and keeps what has changed since: was and is are the record before the change and behind it,
// now the record as it is. It returns the record as it is to be, and the fields that have changed since in another way.
func merge(was, is, now iam.Change) (to iam.Change, conflicts []string) {
	n := recordIn(&now)
	merged := reflect.New(n.Type())
	merged.Elem().Set(n)
	conflicts = mergeFields(recordIn(&was), recordIn(&is), merged.Elem())
	return change(merged), conflicts
}

// mergeFields is merge for the fields of a struct, which it sets in n.
func mergeFields(a, b, n reflect.Value) (conflicts []string) {
	for i := range n.NumField() {
		name := n.Type().Field(i).Name
		if slices.Contains(volatile, name) || equal(a.Field(i), b.Field(i)) || equal(a.Field(i), n.Field(i)) {
			continue
		}
		field := n.Field(i)
		switch {
		case field.Type() == reflect.TypeFor[iam.Limits]():
			conflicts = append(conflicts, mergeFields(a.Field(i), b.Field(i), field)...)
		case equal(b.Field(i), n.Field(i)) || name == "Secret" && equal(b.FieldByName("Created"), n.FieldByName("Created")): // encrypted with another key since
			field.Set(a.Field(i))
		case field.Kind() != reflect.Slice || field.Type().Elem().Kind() == reflect.Uint8 || !mergeList(a.Field(i), b.Field(i), field):
			conflicts = append(conflicts, snake(name))
		}
	}
	return conflicts
}

// change is the change that writes a record.
func change(record reflect.Value) (c iam.Change) {
	v := reflect.ValueOf(&c).Elem()
	for i := range v.NumField() {
		if v.Field(i).Type() == record.Type() {
			v.Field(i).Set(record)
		}
	}
	return c
}

// equal compares values of a field. Empty lists are alike.
func equal(a, b reflect.Value) bool {
	if a.Kind() == reflect.Slice && a.Len() == 0 && b.Len() == 0 {
		return true
	}
	return reflect.DeepEqual(a.Interface(), b.Interface())
}

// mergeList takes back what a change has added to a list and taken from it. It is false if an item says something else since.
func mergeList(was, is, now reflect.Value) bool {
	find := func(list, item reflect.Value, same func(a, b reflect.Value) bool) int {
		for i := range list.Len() {
			if same(list.Index(i), item) {
				return i
			}
		}
		return -1
	}
	merged := reflect.MakeSlice(now.Type(), 0, now.Len()+was.Len())
	for i := range now.Len() {
		item := now.Index(i)
		if find(is, item, equal) < 0 || find(was, item, equal) >= 0 {
			merged = reflect.Append(merged, item)
		}
	}
	for i := range is.Len() { // what was added or changed has to be as it was left, or gone
		if item := is.Index(i); find(was, item, equal) < 0 && find(now, item, equal) < 0 && find(now, item, sameKey) >= 0 {
			return false
		}
	}
	for i := range was.Len() {
		item := was.Index(i)
		if find(is, item, equal) >= 0 || find(merged, item, equal) >= 0 {
			continue
		}
		if find(merged, item, sameKey) >= 0 || find(is, item, sameKey) >= 0 && find(now, item, sameKey) < 0 {
			return false
		}
		merged = reflect.Append(merged, item)
	}
	now.Set(merged)
	return true
}

// sameKey reports whether two items of a list stand for the same, such as tags with one key.
func sameKey(a, b reflect.Value) bool {
	if a.Kind() == reflect.Struct {
		return equal(a.Field(0), b.Field(0))
	}
	return equal(a, b)
}

// unchanged reports whether a record is as a change left it.
func unchanged(is, now iam.Change) bool {
	b, n := recordIn(&is), recordIn(&now)
	for i := range n.NumField() {
		name := n.Type().Field(i).Name
		if !slices.Contains(volatile, name) && !equal(b.Field(i), n.Field(i)) && (name != "Secret" || !equal(b.FieldByName("Created"), n.FieldByName("Created"))) {
			return false
		}
	}
	return true
}
