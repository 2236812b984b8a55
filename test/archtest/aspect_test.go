package archtest

import (
	"reflect"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/record"
)

// readWithoutGranting are the fields that the deciding packages read although no value grants access, each with the reason.
var readWithoutGranting = map[string]string{
	"Bucket.CreateRequest":  "it identifies the retry of a CreateBucket",
	"Provider.SignOut":      "it selects the page that follows a sign-out",
	"Role.MaxSession":       "no session outlives the permission to assume its role",
	"ServiceAccount.Label":  "it marks links, whose policy is a field of its own",
	"ServiceAccount.Origin": "it marks the service accounts that an import can prune",
	"Store.Alias":           "it is shown in the record of the first account",
}

func TestFieldsThatDecisionsReadHaveAGrantingAspect(t *testing.T) {
	deciders := slices.Concat(sidecarDeciders, nodeDeciders)
	reads := loadProgram(t, deciders...).fieldsReadBy(deciders)
	suspects := map[string]bool{}
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		for _, d := range record.Declarations(slot.Type.Elem()) {
			name := slot.Type.Elem().Name() + "." + d.Name
			suspects[name] = reads[name] != "" && d.Aspect.Class() == aspect.NoGrant
			if suspects[name] && readWithoutGranting[name] == "" && readForOtherPurposes[name] == "" {
				t.Errorf("%s: a decision reads %s, but its aspect is declared as NoGrant. The holder of a temporary permission could use the field to retain access: "+
					"declare its aspect as Grant in iam/aspect/aspect.go", reads[name], name)
			}
		}
	}
	for name := range readWithoutGranting {
		if !suspects[name] {
			t.Errorf("remove %s from readWithoutGranting: no decision reads it, or its aspect can grant", name)
		}
	}
}
