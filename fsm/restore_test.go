package fsm

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestRestoreRefusesWhatDoesNotFit has each record refer to something that is gone, or that somebody else has.
func TestRestoreRefusesWhatDoesNotFit(t *testing.T) {
	s := newSession(t)
	user := func(name string, id iam.UniqueID) iam.User {
		return iam.User{Account: iam.FirstAccount, Name: name, Path: "/", ID: id, Status: iam.Active}
	}
	key := func(id iam.AccessKeyID, of string) *iam.AccessKey {
		return &iam.AccessKey{ID: id, Secret: iam.Sealed("s"), Owner: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: of}, Status: iam.Active}
	}
	s.run(iam.CreateUser{User: user("alice", "AIDA1")})
	s.run(iam.CreateUser{User: user("bob", "AIDA2")})
	s.run(iam.CreateAccessKey{Key: *key("AKIABOB", "bob")})
	member, bound, other := user("carol", "AIDA3"), user("carol", "AIDA3"), user("alice", "AIDA9")
	member.Groups, bound.Boundary = []string{"gone"}, "arn:aws:iam::000000000000:policy/gone"
	gone := func(t iam.Table, name string) iam.Change {
		return iam.Change{Delete: &iam.Deletion{Table: t, Account: iam.FirstAccount, Name: name}}
	}
	for name, r := range map[string]iam.Restored{
		"a group that is gone":            {Change: iam.Change{User: &member}},
		"a boundary that is gone":         {Change: iam.Change{User: &bound}},
		"the name of another user":        {Change: iam.Change{User: &other}},
		"a key without a user":            {Change: iam.Change{AccessKey: key("AKIA1", "nobody")}, Owner: "AIDA8"},
		"a key of a namesake":             {Change: iam.Change{AccessKey: key("AKIA1", "alice")}, Owner: "AIDA8"},
		"a key of nobody knows whom":      {Change: iam.Change{AccessKey: key("AKIA1", "alice")}},
		"a key id that another user has":  {Change: iam.Change{AccessKey: key("AKIABOB", "alice")}, Owner: "AIDA1x"},
		"a user who has keys goes":        {Change: gone(iam.TableUsers, "bob")},
		"a session":                       {Change: iam.Change{Session: &iam.Session{Key: "ASIA1"}}},
		"the store itself":                {Change: iam.Change{Store: &iam.Store{}}},
		"the level":                       {Change: iam.Change{Level: &iam.Level{Number: 1}}},
		"a root user's key":               {Change: iam.Change{AccessKey: &iam.AccessKey{ID: "AKIA1", Secret: iam.Sealed("s"), Owner: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindRoot}}}},
		"a service account without a key": {Change: iam.Change{ServiceAccount: &iam.ServiceAccount{Account: iam.FirstAccount, Parent: "alice", Key: "AKIA1"}}, Owner: "AIDA1"},
	} {
		if a := s.run(iam.Restore{Records: []iam.Restored{r}}); a.Results[0].Err == nil || len(a.Changes) > 0 {
			t.Errorf("%s: %v, %d changes", name, a.Results[0].Err, len(a.Changes))
		}
	}
	if a := s.run(iam.Restore{Records: []iam.Restored{{Change: iam.Change{AccessKey: key("AKIA1", "alice")}, Owner: "AIDA1"}}}); a.Results[0].Err != nil {
		t.Errorf("alice's own key: %v", a.Results[0].Err)
	}
}

// sumWithoutSecretIndexes is the sum of the hidden fields, without the one that keeps revoked sessions revoked.
func sumWithoutSecretIndexes(v *state.View) state.Sum {
	var keys []iam.Change
	for c := range v.Table(iam.TableAccessKeys) {
		k := *c.AccessKey
		k.SecretIndex = 0
		keys = append(keys, iam.Change{AccessKey: &k})
	}
	return v.Apply(v.Index(), keys).SecretSum()
}

// TestTheHistoryTakesEveryChangeBack restores what each command has changed, and compares the whole state.
func TestTheHistoryTakesEveryChangeBack(t *testing.T) {
	s := newSession(t)
	ref := func(kind iam.Kind, name string) iam.Ref {
		return iam.Ref{Account: iam.FirstAccount, Kind: kind, Name: name}
	}
	alice := ref(iam.KindUser, "alice")
	s.run(iam.CreateGroup{Group: iam.Group{Account: iam.FirstAccount, Name: "staff", Path: "/", ID: "AGPA1"}})
	s.run(iam.CreateUser{User: iam.User{Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDA1", Groups: []string{"staff"}}, Password: &iam.AccessKey{Secret: iam.Sealed("p")}})
	s.run(iam.CreateAccessKey{Key: iam.AccessKey{ID: "AKIA1", Secret: iam.Sealed("s"), Owner: alice}})
	s.run(iam.CreateServiceAccount{ServiceAccount: iam.ServiceAccount{Account: iam.FirstAccount, Parent: "alice"}, Key: iam.AccessKey{ID: "AKIA2", Secret: iam.Sealed("s")}})
	s.run(iam.SetLimits{Of: alice, Limits: iam.Limits{Requests: 5}})
	s.run(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: iam.FirstAccount, Policy: `{"Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},"Action":"s3:*","Resource":"*"}]}`,
		Named: &iam.Names{List: []iam.Named{{Written: "arn:aws:iam::000000000000:user/alice"}}}}})
	for _, c := range []iam.Command{
		iam.DeleteUser{User: alice, Cascade: true},
		iam.UpdateUser{User: alice, NewName: "alicia", Password: iam.Sealed("q")},
		iam.UpdateGroup{Group: ref(iam.KindGroup, "staff"), NewName: "crew"},
		iam.EmptyGroup{Group: ref(iam.KindGroup, "staff")},
		iam.DeleteServiceAccount{ServiceAccount: ref(iam.KindServiceAccount, "AKIA2")},
		iam.UpdateAccessKey{Owner: alice, Key: "AKIA1", Status: iam.Inactive},
		iam.CreateRole{Role: iam.Role{Account: iam.FirstAccount, Name: "r", Path: "/", ID: "AROA1", Trust: "{}"}},
		iam.SetLimits{Of: alice},
		iam.PutSettings{Settings: iam.Settings{GroupsPerUser: 1}},
		iam.DeleteBucket{Name: "photos"},
		iam.SetTags{On: alice, Set: []iam.Tag{{Key: "a", Value: "b"}}},
	} {
		sum, secrets := s.machine.View().Sum(), sumWithoutSecretIndexes(s.machine.View())
		a := s.run(c)
		if a.Results[0].Err != nil || len(a.History) != 1 {
			t.Errorf("%T: %v, history %v", c, a.Results[0].Err, a.History)
			continue
		}
		var back iam.Restore
		for _, r := range a.History[0].Changed {
			if r.Was.Bucket != nil && r.Is.Bucket != nil { // whose policy follows by itself
				continue
			}
			back.Records = append(back.Records, iam.Restored{Change: r.Was, Owner: r.Owner})
		}
		if a = s.run(back); a.Results[0].Err != nil {
			t.Errorf("%T does not go back: %v", c, a.Results[0].Err)
		} else if s.machine.View().Sum() != sum || sumWithoutSecretIndexes(s.machine.View()) != secrets {
			t.Errorf("after %T, the state is another one:\n%v", c, a.Changes)
		}
	}
}

// TestForgetChangesOnlyTheHistory has the state stay as it is, and the call that names somebody stay out of the history.
func TestForgetChangesOnlyTheHistory(t *testing.T) {
	s := newSession(t)
	gone := iam.Forgotten{Account: iam.FirstAccount, Digest: iam.DigestOf("AIDA1")}
	a := s.run(iam.Recorded{Command: iam.Forget{Gone: []iam.Forgotten{gone}}, Record: []byte(`{"of":"user/alice"}`)})
	if a.Results[0].Err != nil || len(a.Changes) > 0 || len(a.History) != 1 || len(a.History[0].Call) > 0 {
		t.Fatalf("%v, changes %v, history %v", a.Results[0].Err, a.Changes, a.History)
	}
	if got, is := a.History[0].Changed[0].Forgets(); !is || got != gone {
		t.Errorf("the history is to forget %+v", got)
	}
	if a := s.run(iam.Forget{Gone: []iam.Forgotten{{Account: iam.FirstAccount}}}); a.Results[0].Err == nil || len(a.History) > 0 {
		t.Error("the history forgets an account that exists")
	}
}
