package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func TestLimitsOfMappings(t *testing.T) {
	tier.CI(t)
	role := &iam.Role{Account: iam.FirstAccount, Name: "sso", Path: "/", ID: "AROA"}
	mapping := iam.SSOMapping{Role: role.ARN(), Provider: "idp", Claim: "groups", Value: "all"}
	claims := []iam.Claim{{Name: "groups", Values: []string{"all"}}}
	mapAll := func(groups, users int) (*Rehearsal, *iam.Error) {
		var cmd iam.MapGroups
		records := []iam.Change{{Role: role}}
		for i := range groups {
			records = append(records, iam.Change{Group: &iam.Group{Account: role.Account, Name: fmt.Sprint(i)}})
			cmd.Add = append(cmd.Add, iam.GroupMapping{Group: fmt.Sprint(i), Mapping: mapping})
		}
		for i := range users {
			u := &iam.User{Account: role.Account, Name: fmt.Sprint(i), Status: iam.Active, Role: mapping.Role, Person: iam.Person{Provider: "idp"}, Claims: claims}
			records = append(records, iam.Change{User: u})
		}
		r := Rehearse(newSession(t).machine.View().Apply(9, records), 1)
		return r, r.Do(cmd)
	}
	if r, err := mapAll(1, MaxMany); err == nil || !strings.Contains(err.Message, "the maximum is 100000") || len(r.Changes()) > 0 {
		t.Errorf("too many users: %v, with %d changes", err, len(r.Changes()))
	}
	for groups, want := range map[int]iam.Cause{iam.MaxMappedGroups: "", iam.MaxMappedGroups + 1: iam.TooManyGroups} {
		r, err := mapAll(groups, 1)
		if u, _ := r.View().User(role.Account, "0"); err != nil || u.SuspendedFor() != want {
			t.Errorf("%d groups: %v, and the suspension %q", groups, err, u.SuspendedFor())
		}
	}
}
