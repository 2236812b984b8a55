package aspect_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/record"
)

func TestEveryAspectDeclaresItsClass(t *testing.T) {
	for a := aspect.Exists; a < aspect.Undeclared; a++ {
		if a.Class() == 0 {
			t.Errorf("constant %d of iam/aspect/aspect.go does not declare whether it can grant access: add it to classes, as Grant if in doubt", a)
		}
	}
	for _, a := range []aspect.Aspect{0, aspect.Undeclared, aspect.Fixed, aspect.Renamed, aspect.Bookkeeping} {
		if a.Class() != 0 {
			t.Errorf("constant %d has a class, but the guard must deny every effect that has it", a)
		}
	}
}

// TestFieldsThatDecisionsReadHaveAGrantingAspect in test/archtest covers the fields that only nodes read.
func TestClassesMatchTheDeclarationsOfFields(t *testing.T) {
	checked := 0
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		recordType := slot.Type.Elem()
		for _, d := range record.Declarations(recordType) {
			if d.Aspect >= aspect.Fixed {
				continue
			}
			checked++
			if conflict := findConflict(recordType.Name(), d.Sidecar, d.Aspect.Class()); conflict != "" {
				t.Errorf("%s.%s %s. The holder of a temporary permission could use the field to retain access: declare its aspect as Grant in iam/aspect/aspect.go",
					recordType.Name(), d.Name, conflict)
			}
		}
	}
	if checked == 0 {
		t.Error("no field was checked")
	}
}

// findConflict returns why a field of a record cannot have an aspect of the class, or "".
func findConflict(recordName string, use record.SidecarUse, class aspect.Class) string {
	isCredential := slices.Contains([]string{"AccessKey", "ServiceAccount", "Session"}, recordName)
	isPrincipal := slices.Contains([]string{"User", "Group", "Role"}, recordName)
	switch {
	case class == 0:
		return "has an aspect without a class"
	case class == aspect.NoGrant && (use == record.Grants || use == record.Restricts):
		return "is declared as Grants or Restricts, but its aspect is declared as NoGrant"
	case class == aspect.SharedGrant && use == record.Grants:
		return "is declared as Grants, but its aspect is declared as SharedGrant"
	case class == aspect.SharedGrant && (isPrincipal || isCredential || recordName == "Policy"):
		return "applies to particular principals, but its aspect is declared as SharedGrant"
	case class == aspect.Credential && (!isCredential || use == record.Grants):
		return "does not only authenticate a caller, but its aspect is declared as Credential"
	}
	return ""
}

func TestWrongClassesAreRejected(t *testing.T) {
	for name, row := range map[string]struct {
		record string
		use    record.SidecarUse
		class  aspect.Class
	}{
		"a missing class":                           {"User", record.Hidden, 0},
		"a granting field that grants nothing":      {"User", record.Grants, aspect.NoGrant},
		"a restricting field that grants nothing":   {"Bucket", record.Restricts, aspect.NoGrant},
		"a granting field as a shared setting":      {"Bucket", record.Grants, aspect.SharedGrant},
		"a field of a user as a shared setting":     {"User", record.Hidden, aspect.SharedGrant},
		"a field of a user as a credential":         {"User", record.Hidden, aspect.Credential},
		"a granting field of a key as a credential": {"AccessKey", record.Grants, aspect.Credential},
	} {
		if findConflict(row.record, row.use, row.class) == "" {
			t.Errorf("%s was accepted", name)
		}
		if conflict := findConflict(row.record, row.use, aspect.Grant); conflict != "" {
			t.Errorf("the control for %s %s", name, conflict)
		}
	}
}
