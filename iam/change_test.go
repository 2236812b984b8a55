package iam

import (
	"reflect"
	"testing"
)

func TestEveryRecordOfAChangeHasItsTable(t *testing.T) {
	slots := map[Table]string{}
	for slot := range reflect.TypeFor[Change]().Fields() {
		if slot.Name == "Delete" {
			continue
		}
		var c Change
		want := reflect.New(slot.Type.Elem())
		reflect.ValueOf(&c).Elem().FieldByName(slot.Name).Set(want)
		table, record := c.Record()
		switch {
		case record != want.Interface() || slots[table] != "":
			t.Errorf("add a case for %s to Change.Record, with a table of its own", slot.Name)
		case table > LastTable:
			t.Errorf("raise LastTable to the table of %s", slot.Name)
		case table.Noun() == "":
			t.Errorf("add the table of %s to tableNames", slot.Name)
		}
		slots[table] = slot.Name
	}
}
