package cli

import (
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestNoRemedyIsGuessedIfTheNodeOmitsWhyAKeyExpires(t *testing.T) {
	for _, kind := range []string{"user", "service account"} {
		if hint := adviseRenewal(&v1.Caller{User: "ann", Kind: kind}, "AKIA1"); hint != "Replace it before then." {
			t.Errorf("%s: %s", kind, hint)
		}
	}
}
