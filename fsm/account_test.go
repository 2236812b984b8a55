package fsm

import (
	"reflect"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestADeletedAccountLeavesNoRecord gives an account a record in each table whose records have an account, also in new ones.
func TestADeletedAccountLeavesNoRecord(t *testing.T) {
	const tenant iam.AccountID = "111111111111"
	s := newSession(t)
	s.run(iam.CreateAccount{Account: iam.Account{ID: tenant, Name: "physics"}, RootKey: iam.AccessKey{ID: "AKIAPHYSICS", Secret: iam.Sealed("sealed")}})
	var records []iam.Change
	for table := range reflect.TypeFor[iam.Change]().Fields() {
		var c iam.Change
		record := reflect.New(table.Type.Elem())
		reflect.ValueOf(&c).Elem().FieldByIndex(table.Index).Set(record)
		if c.Flag != nil || c.Delete != nil || c.Store != nil || !record.Elem().FieldByName("Account").IsValid() {
			continue
		}
		if c.Controls != nil { // which stay, to say that it was deleted
			continue
		}
		if c.Grantor != nil { // not part of a dry run; see TestGrantorsAreDeletedWithTheirAccount
			continue
		}
		for _, field := range record.Elem().Fields() {
			switch field.Interface().(type) {
			case iam.AccountID:
				field.SetString(string(tenant))
			case string, iam.UniqueID, iam.AccessKeyID: // so that what belongs to a user names the one that is there
				field.SetString("x")
			}
		}
		records = append(records, c)
	}
	if len(records) < 10 {
		t.Fatalf("only %d tables have records with an account", len(records))
	}
	filled := s.machine.View().Edit()
	filled.Add(records)

	tried := Rehearse(filled.Peek(), s.now)
	if refused := tried.Do(iam.DeleteAccount{Account: tenant, Cascade: true}); refused != nil {
		t.Fatal(refused)
	}
	for _, c := range records {
		if left := tried.View().Inverse(c); left.Delete == nil && (left.Bucket == nil || left.Bucket.Account == tenant) {
			t.Errorf("the %s of the account is still there: remove it in deleteAccount", c.Table().Noun())
		}
	}
}
