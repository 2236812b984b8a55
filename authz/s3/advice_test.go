package s3

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

// TestPoliciesKnowTheActionOfEachOperation compares the linter's tables with the table of operations.
func TestPoliciesKnowTheActionOfEachOperation(t *testing.T) {
	isAction := func(name string) bool {
		return slices.ContainsFunc(policy.S3Actions, func(a policy.Action) bool { return strings.EqualFold(a.Name, name) })
	}
	for _, op := range operations {
		if name := "s3:" + op.name; len(op.actions) > 0 && !isAction(name) {
			if err := policy.CheckAction(name); err == nil || !strings.Contains(err.Error(), op.actions[0].Name()+" is the action") {
				t.Errorf("add %s to authz/policy/known.go, with %s: %v", op.name, op.actions[0].Name(), err)
			}
		}
		for _, a := range slices.Concat(op.actions, op.versioned) {
			text := `{"Statement":{"Effect":"Deny","Action":"` + a.Name() + `","Resource":"arn:aws:iam::*:user/*"}}`
			if len(policy.FindDeadDenies(policy.ParseStored([]byte(text), policy.Identity), Carries)) == 0 {
				t.Errorf("%s needs %s, which the linter takes for an action that no request needs", op.name, a.Name())
			}
		}
	}
}
