package authz

import (
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

// TestPoliciesCanNameWhatRequestsNeed: without a row in authz/policy/action.go, no policy could allow an
// action that a request of S3 needs.
func TestPoliciesCanNameWhatRequestsNeed(t *testing.T) {
	known := map[string]bool{}
	for _, a := range policy.S3Actions {
		known[a.Name] = true
	}
	asked := 0
	for a := s3.Action(1); a.Name() != ""; a++ {
		asked++
		if !known[a.Name()] {
			t.Errorf("policies cannot name %s: it has no row in authz/policy/action.go", a.Name())
		}
	}
	if asked < 50 {
		t.Errorf("only %d actions were asked about", asked)
	}
}
