package record

import (
	"bytes"
	"iter"
	"reflect"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
)

// recordTypes yields the type of each table's records.
func recordTypes() iter.Seq[reflect.Type] {
	return func(yield func(reflect.Type) bool) {
		for slot := range reflect.TypeFor[iam.Change]().Fields() {
			if t := slot.Type.Elem(); t.Kind() == reflect.Struct && t != reflect.TypeFor[iam.Deletion]() && !yield(t) {
				return
			}
		}
	}
}

const howToDeclare = `%[1]v.%[2]s is not declared. Add this line at the end of %[1]v in iam/record/declarations.go:

	field(%[2]q, LEVEL, ASPECT, COPIED, SIDECAR).encodedBy(func(c *Codec, r *%[1]v) { Text(c, &r.%[2]s) }),

	LEVEL    the feature level that is not yet released: see iam/wire/version.go
	ASPECT   a new constant of package aspect, with a rule in api/guard; aspect.Details only if no decision reads the field
	COPIED   Exported, Restored, Exported|Restored or NotCopied
	SIDECAR  Hidden, Ignored, Grants or Restricts
	Text     or Number, Texts, List, Optional, c.Flag, c.Time or c.Bytes, depending on the type`

func TestEveryFieldIsDeclared(t *testing.T) {
	for record := range recordTypes() {
		for f := range record.Fields() {
			if _, declared := DeclarationOf(record, f.Name); !declared {
				t.Errorf(howToDeclare, record, f.Name)
			}
		}
	}
}

func TestDeclarationsAreConsistent(t *testing.T) {
	for record, all := range declarations {
		for i, d := range all {
			if problem := findProblem(record, all[:i], d); problem != "" {
				t.Errorf("%v.%s %s", record, d.Name, problem)
			}
		}
	}
}

// findProblem returns what is wrong with a declaration that follows the earlier ones of its record, or "".
func findProblem(record reflect.Type, earlier []Declaration, d Declaration) string {
	_, exists := record.FieldByName(d.Name)
	isNew, decides := d.Level > iam.BaseLevel, d.Sidecar == Grants || d.Sidecar == Restricts
	isShared := d.Aspect == aspect.Details || d.Aspect == aspect.StoreRecord || d.Aspect >= aspect.Fixed
	switch {
	case !exists:
		return "does not exist"
	case slices.ContainsFunc(earlier, func(e Declaration) bool { return e.Name == d.Name }):
		return "is declared twice"
	case d.Level == 0, d.Aspect == 0, d.Aspect == aspect.Undeclared, d.Copied == 0, d.Sidecar == 0, d.Copied != NotCopied && d.Copied&NotCopied != 0:
		return "has an invalid value"
	case decides && (d.Aspect == aspect.Details || d.Aspect == aspect.Bookkeeping):
		return "is read by decisions, so it needs an aspect of its own, with a rule in api/guard"
	case isNew && d.code == nil:
		return "needs encodedBy"
	case !isNew && d.code != nil:
		return "has a released level: use the level that is not yet released, see iam/wire/version.go"
	case isNew && !isShared && slices.ContainsFunc(earlier, func(e Declaration) bool {
		shared := sharesAspectWith[record.Name()+"."+d.Name]
		return e.Aspect == d.Aspect && shared != e.Name && (shared == "" || shared != sharesAspectWith[record.Name()+"."+e.Name])
	}):
		return "has the aspect of another field, whose rule does not check it: add an aspect, with a rule in api/guard"
	case isNew && d.Sidecar != Hidden && !slices.ContainsFunc(earlier, func(e Declaration) bool { return e.Sidecar != Hidden }):
		return "belongs to a record that is not replicated, so it must be Hidden"
	case isNew && slices.Contains(encodedAsOthers, record):
		return "belongs to a record that is encoded as another type, which cannot be extended: see package released"
	}
	return ""
}

// sharesAspectWith lists the fields that one rule checks together with an earlier field.
var sharesAspectWith = map[string]string{"User.UUID": "Claims", "User.OwnClient": "Claims"}

var encodedAsOthers = []reflect.Type{reflect.TypeFor[iam.Controls](), reflect.TypeFor[iam.Limited](), reflect.TypeFor[iam.DeletedUser]()}

func TestUnsafeDeclarationsAreRejected(t *testing.T) {
	user, account, code := reflect.TypeFor[iam.User](), reflect.TypeFor[iam.Account](), func() {}
	for name, row := range map[string]struct {
		record reflect.Type
		field  Declaration
	}{
		"a granting detail":               {user, field("SCIM", iam.BaseLevel+1, aspect.Details, NotCopied, Grants).encodedBy(code)},
		"restricting bookkeeping":         {user, field("SCIM", iam.BaseLevel+1, aspect.Bookkeeping, NotCopied, Restricts).encodedBy(code)},
		"the aspect of another field":     {user, field("SCIM", iam.BaseLevel+1, aspect.Enabled, NotCopied, Grants).encodedBy(code)},
		"the aspect of a new field":       {user, field("SCIM", iam.BaseLevel+1, aspect.External, NotCopied, Grants).encodedBy(code)},
		"an encoding at a released level": {user, field("SCIM", iam.BaseLevel, aspect.MFA, NotCopied, Hidden).encodedBy(code)},
		"no use by sidecars":              {user, field("SCIM", iam.BaseLevel+1, aspect.MFA, NotCopied, 0).encodedBy(code)},
		"replicated without its record":   {account, field("POSIX", iam.BaseLevel+1, aspect.MFA, NotCopied, Restricts).encodedBy(code)},
	} {
		earlier := slices.DeleteFunc(slices.Clone(declarations[row.record]), func(d Declaration) bool { return d.Name == row.field.Name })
		if findProblem(row.record, earlier, row.field) == "" {
			t.Errorf("%s was accepted", name)
		}
		if problem := findProblem(row.record, earlier, field(row.field.Name, iam.BaseLevel+1, aspect.MFA, NotCopied, Hidden).encodedBy(code)); problem != "" {
			t.Errorf("the control for %s %s", name, problem)
		}
	}
}

// setNonzero sets v and everything in it to a nonzero value.
func setNonzero(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for _, f := range v.Fields() {
			setNonzero(f)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setNonzero(v.Index(0))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setNonzero(v.Elem())
	case reflect.String:
		v.SetString("arn:aws:iam::111111111111:role/any")
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int64:
		v.SetInt(1)
	default:
		v.SetUint(1)
	}
}

// writeRecord returns the bytes of a record, and the newest level among its later fields.
func writeRecord(r reflect.Value, forSidecars bool) ([]byte, uint16) {
	c := NewWriter()
	c.Public = forSidecars
	binders[r.Type()](r)(c)
	return c.Buf, c.Newest
}

// Each field is set alone. The tables that are not replicated as a whole are checked in package state.
func TestTheEncodingMatchesTheDeclarations(t *testing.T) {
	for record, all := range declarations {
		if slices.Contains(encodedAsOthers, record) {
			continue
		}
		if binders[record] == nil {
			t.Errorf("add a variable for %v to package record, with Told or Untold", record)
			continue
		}
		empty, _ := writeRecord(reflect.New(record).Elem(), true)
		isReplicated := slices.ContainsFunc(all, func(d Declaration) bool { return d.Sidecar != Hidden })
		for _, d := range all {
			r, name := reflect.New(record).Elem(), record.Name()+"."+d.Name
			setNonzero(r.FieldByName(d.Name))
			if public, _ := writeRecord(r, true); isReplicated && bytes.Equal(public, empty) != (d.Sidecar == Hidden) {
				t.Errorf("%s is declared with the use %d, but sidecars receive %x instead of %x", name, d.Sidecar, public, empty)
			}
			// A role is encoded as a boundary, and quotas have later fields of their own.
			if _, level := writeRecord(r, false); max(level, all[0].Level) != d.Level && name != "User.Role" && name != "Account.Quotas" {
				t.Errorf("%s is declared with level %d, but written with level %d", name, d.Level, level)
			}
		}
	}
}
