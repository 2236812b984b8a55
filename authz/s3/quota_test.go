package s3

import (
	"slices"
	"testing"
)

// storesNothing lists the operations that need s3:PutObject, but store no data.
var storesNothing = []string{"UpdateObjectEncryption"}

func TestEveryOperationDeclaresItsQuotaUse(t *testing.T) {
	for _, op := range operations[1:] {
		switch {
		case op.quota == 0:
			t.Errorf("add quota: to the row of %s in operation.go, with AddsNothing or another constant of quota.go", op.name)
		case op.quota == AddsNothing && slices.Contains(op.actions, PutObject) && !slices.Contains(storesNothing, op.name):
			t.Errorf("%s needs s3:PutObject, but is declared with AddsNothing", op.name)
		}
	}
}
