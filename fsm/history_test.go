package fsm

import (
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

const ssoRole iam.ARN = "arn:aws:iam::000000000000:role/sso"

// anySilentCommand draws a command with changes that the history does not list.
func anySilentCommand(t *rapid.T) iam.Command {
	oneOf := func(all ...string) string { return rapid.SampledFrom(all).Draw(t, "text") }
	u := iam.User{Account: iam.FirstAccount, Path: "/"}
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		u.Name, u.UUID = oneOf("lea", "leah"), "1"
		u.ID, u.DN, u.Attached = iam.UniqueID("AIDA"+u.Name), "uid="+u.Name, []iam.ARN{iam.ARN("arn:aws:iam::000000000000:policy/" + oneOf("readonly", "p"))}
	case 1:
		u.Name, u.ID, u.Role, u.Person = "ann", iam.UniqueID("AROAsso:"+oneOf("a", "b")), ssoRole, iam.Person{Provider: "idp", Subject: "ann"}
		u.Claims = []iam.Claim{{Name: "groups", Values: []string{oneOf("x", "y")}}}
	case 2:
		name := oneOf("x", "y")
		mapping := iam.SSOMapping{Role: ssoRole, Provider: "idp", Claim: "groups", Value: name}
		return iam.CreateGroup{Group: iam.Group{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AGPA" + name), SSO: []iam.SSOMapping{mapping}}}
	default:
		p := iam.Policy{Account: iam.ManagedAccount, Name: "managed", Path: "/", ID: "ANPAM", Versions: []iam.PolicyVersion{{Number: 1, Document: oneOf("{a}", "{b}")}}}
		return iam.PutBuiltins{Policies: []iam.Policy{p}}
	}
	return iam.KeepPerson{User: u}
}

// listDeciding returns the records by which access is decided, without the record of each user's last sign-in.
func listDeciding(v *state.View) (all []iam.Change) {
	for table := iam.TableUsers; table <= iam.LastTable; table++ {
		if !state.DecidesAccess(table) {
			continue
		}
		for c := range v.Table(table) {
			if c.User != nil {
				c.User = new(withoutSignIn(*c.User))
			}
			all = append(all, c)
		}
	}
	return all
}

// playSilent applies random commands at a level, and passes the effect of each to check.
func playSilent(t *rapid.T, level uint16, check func(before, after *state.View, history []iam.HistoryEntry)) {
	commands := []iam.Command{
		bootstrap, iam.RaiseLevel{Level: level},
		iam.CreateProvider{Provider: iam.Provider{Account: iam.FirstAccount, URL: "idp", ClientIDs: []string{"c"}}},
		iam.CreateRole{Role: iam.Role{Account: iam.FirstAccount, Name: "sso", Path: "/", ID: "AROAsso", Trust: "{}"}},
	}
	prepared := len(commands)
	commands = append(commands, rapid.SliceOfN(rapid.OneOf(rapid.Custom(anyCommand), rapid.Custom(anySilentCommand)), 20, 60).Draw(t, "commands")...)
	m := New()
	for i, c := range commands {
		b, err := wire.AppendEntry(nil, iam.Envelope{Command: c, Actor: "arn:a", Time: iam.Time(1_700_000_000_000 + i)})
		if err != nil {
			t.Fatal(err)
		}
		before := m.View()
		a := applyAll(t, m, []Entry{{Index: iam.Index(i + 1), Commands: [][]byte{b}}})[0]
		if i >= prepared {
			check(before, m.View(), a.History)
		} else if a.Results[0].Err != nil {
			t.Fatalf("%T: %v", c, a.Results[0].Err)
		}
	}
}

func TestUndoingTheRecordsOfACommandGivesTheFormerView(t *testing.T) {
	silent := map[string]bool{}
	rapid.Check(t, func(t *rapid.T) {
		playSilent(t, wire.FeatureLevel, func(before, after *state.View, history []iam.HistoryEntry) {
			var former []iam.Change
			for _, e := range history {
				for _, r := range e.Changed {
					former = append(former, r.Was)
				}
				for _, r := range e.Silent {
					former = append(former, r.Change)
					silent[fmt.Sprint(r.Change.Table().Noun(), len(e.Changed) > 0)] = true
				}
			}
			if got, want := listDeciding(after.Apply(after.Index(), former)), listDeciding(before); !reflect.DeepEqual(got, want) {
				t.Fatalf("the history %+v does not lead back", history)
			}
		})
	})
	if len(silent) < 3 {
		t.Errorf("silent records of policies, and of users with and without listed ones, must occur: %v", silent)
	}
}

func TestTheHistoryHasNoSilentRecordsBelowItsLevel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		playSilent(t, iam.WholeHistoryLevel-1, func(_, _ *state.View, history []iam.HistoryEntry) {
			if len(history) > 0 && len(history[0].Silent) > 0 {
				t.Fatalf("%+v", history)
			}
		})
	})
}
