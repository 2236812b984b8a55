package importexport

import (
	"net/http/httptest"
	"reflect"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

const account = iam.FirstAccount

// sampleRecords returns a record of each table that an export reads, and of the tables that those refer to.
func sampleRecords() []iam.Change {
	user := &iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN", Status: iam.Active}
	return []iam.Change{
		{User: &iam.User{Account: account, Name: "bob", Path: "/", ID: "AIDABOB", Status: iam.Active}},
		{User: user},
		{Group: &iam.Group{Account: account, Name: "staff", Path: "/"}},
		{Role: &iam.Role{Account: account, Name: "app", Path: "/"}},
		{Policy: &iam.Policy{Account: account, Name: "read", Path: "/", Default: 1, Versions: []iam.PolicyVersion{{Number: 1, Document: "{}"}}}},
		{AccessKey: &iam.AccessKey{ID: "AKIAANN", Owner: user.Ref(), Status: iam.Active}},
		{Limited: &iam.Limited{Name: user.LimitsName(), Limits: iam.Limits{Requests: 1}}},
	}
}

// alter gives v another value. Strings become text.
func alter(v reflect.Value, text string) {
	switch v.Kind() {
	case reflect.Struct:
		for _, f := range v.Fields() {
			alter(f, text)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		alter(v.Index(0), text)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		alter(v.Elem(), text)
	case reflect.String:
		v.SetString(text)
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Int64:
		v.SetInt(v.Int() + 1)
	default:
		v.SetUint(v.Uint() + 1)
	}
}

func exportRecords(t *testing.T, records []iam.Change) *portable.Document {
	t.Helper()
	node := &call.Node{}
	node.Now = time.Now
	c := node.NewCall(t.Context(), httptest.NewRequest("GET", "/", nil), "1")
	c.View, c.Caller.Account = state.Empty().Apply(1, records), account
	d, err := Export(c)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// countRecords returns how many of the sample records a document has.
func countRecords(d *portable.Document) int {
	n := len(d.Groups) + len(d.Roles) + len(d.Policies)
	for _, u := range d.Users {
		n += 1 + len(u.Keys)
		if u.Limits != nil {
			n++
		}
	}
	return n
}

// A field counts as exported if it changes the document other than by excluding a record.
func TestAnExportHasTheFieldsThatAreDeclaredAsExported(t *testing.T) {
	names := map[iam.Table]string{0: "other", iam.TableGroups: "staff", iam.TablePolicies: "arn:aws:iam::" + string(account) + ":policy/read"}
	names[iam.TableRoles] = "arn:aws:iam::" + string(account) + ":role/app"
	base := exportRecords(t, sampleRecords())
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		for _, d := range record.Declarations(slot.Type.Elem()) {
			records, isExported := sampleRecords(), false
			for i := range records {
				if r := reflect.ValueOf(records[i]).FieldByIndex(slot.Index); !r.IsNil() {
					alter(r.Elem().FieldByName(d.Name), names[d.Refers])
					now := exportRecords(t, records)
					isExported = countRecords(now) == len(records) && !reflect.DeepEqual(now, base)
					break
				}
			}
			if want := d.Copied&record.Exported != 0; isExported != want {
				t.Errorf("%s.%s: exported is %t, but declared as %t: change api/portable, the export and the import, or the declaration", slot.Name, d.Name, isExported, want)
			}
		}
	}
}
