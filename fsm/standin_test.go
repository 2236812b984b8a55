package fsm

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// standsForItself fails for a record that is in the form of another. Every change of every transcript is held to it.
func standsForItself(t *testing.T, c iam.Change) {
	t.Helper()
	_, account, _ := state.KeyOf(c)
	var names []string
	var policies []iam.ARN
	switch {
	case c.User != nil:
		names, policies = c.User.MemberOf(), iam.NamesUntil(c.User.Attached, c.User.AttachedUntil)
		policies = append(slices.Clip(policies), c.User.Boundary)
	case c.Group != nil:
		policies = iam.NamesUntil(c.Group.Attached, c.Group.AttachedUntil)
	case c.Role != nil:
		policies = append(slices.Clip(iam.NamesUntil(c.Role.Attached, c.Role.AttachedUntil)), c.Role.Boundary)
	}
	switch {
	case released.Read(&c) != &c:
		t.Errorf("%s is in the released form of another record", describe(c))
	case account != "" && account != iam.ManagedAccount && !account.Valid():
		t.Errorf("%s is of the account %q, which nobody has: give it a table of its own", describe(c), account)
	case c.Policy != nil && c.Policy.DefaultDocument() == "":
		t.Errorf("%s is a policy without a document: give it a table of its own", describe(c))
	case slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, " ") }):
		t.Errorf("%s has more than the name of a group in its list of groups: give it a field of its own", describe(c))
	case slices.ContainsFunc(policies, func(arn iam.ARN) bool {
		return arn != "" && (!strings.HasPrefix(arn.Resource(), "policy/") || strings.Contains(string(arn), " "))
	}):
		t.Errorf("%s has something else in the place of a policy: give it a field of its own", describe(c))
	}
}
