package guard

import (
	"errors"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestOnlyBatchesOfSessionIDsCountAsRevocations(t *testing.T) {
	one := iam.RevokeSessions{Key: "ASIA1"}
	for name, row := range map[string]struct {
		last iam.Command
		want bool
	}{
		"another session":          {iam.RevokeSessions{Key: "ASIA2"}, true},
		"the sessions of a parent": {iam.RevokeSessions{Parent: iam.Ref{Kind: iam.KindRoot}}, false},
		"another command":          {iam.DeleteUser{}, false},
		"a nested batch":           {iam.Batch{Commands: []iam.Command{one}}, false},
	} {
		if _, got := RevokedSessions(iam.Batch{Commands: []iam.Command{one, row.last}}); got != row.want {
			t.Errorf("%s: %v, want %v", name, got, row.want)
		}
	}
	if _, got := RevokedSessions(iam.DeleteUser{}); got {
		t.Error("a single command counts")
	}
}

func TestAFollowUpDisablesOnlyTheKeysOfADisabledPerson(t *testing.T) {
	owner := changed(ann, func(u *iam.User) {
		u.Role = "analyst"
		u.Person = iam.Person{Provider: "login.example.com", Subject: "1"}
	})
	disabledKey := iam.Change{AccessKey: changed(annKey, func(k *iam.AccessKey) { k.Status = iam.Inactive })}
	for name, row := range map[string]struct {
		other iam.User
		want  error
	}{
		"the person is disabled in another role":  {iam.User{Person: owner.Person, Status: iam.Inactive}, nil},
		"the person is active in another role":    {iam.User{Person: owner.Person, Status: iam.Active}, errNoRule},
		"the person is suspended in another role": {iam.User{Person: owner.Person, Status: iam.Inactive, Left: true}, errNoRule},
		"another person is disabled":              {iam.User{Person: iam.Person{Provider: "login.example.com", Subject: "2"}, Status: iam.Inactive}, errNoRule},
		"the same subject of another provider":    {iam.User{Person: iam.Person{Provider: "login.example.org", Subject: "1"}, Status: iam.Inactive}, errNoRule},
	} {
		other := changed(row.other, func(u *iam.User) {
			u.Account, u.Name, u.ID = account, "other", "AIDAOTHER"
			u.Role = "auditor"
		})
		view := before.Apply(2, []iam.Change{{User: owner}, {User: other}})
		if err := authorizeRootIn(view, FollowUp, disabledKey); !errors.Is(err, row.want) {
			t.Errorf("%s: %v, want %v", name, err, row.want)
		}
	}
}
