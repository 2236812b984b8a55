package s3

import (
	"slices"
	"testing"
)

func TestEveryOperationDeclaresItsQuotaUse(t *testing.T) {
	for _, op := range operations[1:] {
		switch {
		case op.quota == 0:
			t.Errorf("add quota: to the row of %s in operation.go, with AddsNothing or another constant of quota.go", op.name)
		case op.quota == AddsNothing && op.creation != "" && slices.Contains(op.actions, PutObject):
			t.Errorf("%s creates objects, but is declared with AddsNothing", op.name)
		}
	}
}
