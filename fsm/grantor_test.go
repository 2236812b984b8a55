package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestOnlyANewOrRenewedGrantHasANewGrantor(t *testing.T) {
	s := newSessionAt(t, iam.GrantorLevel-1)
	const hour = iam.Time(3_600_000)
	start, ann := s.now, iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: "ann"}
	grantUntil := func(expires iam.Time) {
		t.Helper()
		document := fmt.Sprintf(`{"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"DateLessThan":{"aws:CurrentTime":%q}}}}`, expires.Go().Format(time.RFC3339))
		a := s.run(iam.Batch{Commands: []iam.Command{
			iam.AttachPolicy{To: ann, Policy: "arn:aws:iam::000000000000:policy/readonly", SetExpires: true, Expires: expires},
			iam.PutInlinePolicy{On: ann, Policy: iam.InlinePolicy{Name: "own", Document: document}},
		}})
		if err := a.Results[0].Err; err != nil {
			t.Fatal(err)
		}
	}
	expect := func(step string, want ...iam.Time) {
		t.Helper()
		var got []iam.Time
		for c := range s.machine.View().Table(iam.TableGrantors) {
			got = append(got, c.Grantor.Since)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: granted at %v, want %v", step, got, want)
		}
	}
	s.run(s.parse("CreateUser User.Name=ann"))
	grantUntil(start + hour)
	expect("while older nodes may be members")
	s.run(iam.RaiseLevel{Level: iam.GrantorLevel})
	grantUntil(start + 2*hour)
	expect("an older grant is extended")
	s.now = start + 3*hour
	grantUntil(start + 5*hour)
	expect("an expired grant is renewed", start+3*hour, start+3*hour)
	s.now = start + 4*hour
	grantUntil(start + 9*hour)
	expect("it is extended", start+3*hour, start+3*hour)

	forged := iam.Restore{Records: []iam.Restored{{Change: iam.Change{Grantor: &iam.Grantor{Account: iam.FirstAccount, Grant: "x", Since: 1}}}}}
	if Rehearse(s.machine.View(), s.now).Do(forged) == nil {
		t.Error("a command writes a grantor")
	}
}

func TestGrantorsAreDeletedWithTheirAccount(t *testing.T) {
	const tenant iam.AccountID = "111111111111"
	s, inline := newSession(t), []iam.InlinePolicy{{Name: "own", Document: "{}"}}
	s.run(iam.CreateAccount{Account: iam.Account{ID: tenant, Name: "physics"}, RootKey: iam.AccessKey{ID: "AKIAPHYSICS", Secret: iam.Sealed("sealed")}})
	s.run(iam.CreateGroup{Group: iam.Group{Account: tenant, Name: "devs", Path: "/", ID: "AGPADEVS", Inline: inline}})
	s.run(iam.CreateUser{User: iam.User{Account: tenant, Name: "ann", Path: "/", ID: "AIDAANN", Inline: inline, Groups: []string{"devs"}}})
	before := s.machine.View().Len(iam.TableGrantors)
	s.run(iam.DeleteAccount{Account: tenant, Cascade: true})
	if after := s.machine.View().Len(iam.TableGrantors); before != 3 || after != 0 {
		t.Errorf("%d grantors before the deletion and %d after it", before, after)
	}
}
