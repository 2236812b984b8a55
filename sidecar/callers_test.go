package sidecar

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"weak"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestCallersAreRetiredByEveryRecordTheyWereMadeFrom looks access keys up and changes
// records at random, in a table that is too small for all, and asks each time that what is
// found is what the view says, and that the lists by record hold exactly the callers that
// are in the table and not retired.
func TestCallersAreRetiredByEveryRecordTheyWereMadeFrom(t *testing.T) {
	t.Parallel()
	const people = 12
	account := iam.FirstAccount
	name := func(i int) string { return fmt.Sprint("user", i) }
	policy := func(i int) iam.ARN { return iam.ARN(fmt.Sprint("arn:aws:iam::000000000000:policy/p", i%3)) }
	user := func(i, edit int) iam.Change {
		return iam.Change{User: &iam.User{
			Account: account, Name: name(i), Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDA", edit)), Status: iam.Active,
			Groups: []string{"all"}, Attached: []iam.ARN{policy(i), policy(i)},
		}}
	}
	key := func(i int) iam.AccessKeyID { // some are alike but for the end, and longer than those of AWS
		return iam.AccessKeyID(fmt.Sprint("AKIA", strings.Repeat("0", i%3*10), i))
	}
	rapid.Check(t, func(t *rapid.T) {
		b := state.NewNarrowBuilder()
		for i := range people {
			b.Add([]iam.Change{user(i, 0), {AccessKey: &iam.AccessKey{ID: key(i), Owner: iam.Ref{Account: account, Kind: iam.KindUser, Name: name(i)}, Status: iam.Active}}})
		}
		v := b.View(1)
		table := newCallers(v.Index(), waysPerSet)
		for edit := range rapid.IntRange(1, 60).Draw(t, "steps") {
			i := rapid.IntRange(0, people-1).Draw(t, "who")
			var change iam.Change
			switch rapid.IntRange(0, 5).Draw(t, "what") {
			case 0:
				change = user(i, edit+1)
			case 1:
				change = iam.Change{Group: &iam.Group{Account: account, Name: "all", Path: fmt.Sprint("/", edit, "/")}}
			case 2:
				change = iam.Change{Policy: &iam.Policy{
					Account: account, Name: fmt.Sprint("p", i%3), Path: "/", Default: 1,
					Versions: []iam.PolicyVersion{{Number: 1, Document: document(readAll), Created: iam.Time(edit)}},
				}}
			default:
				checkCaller(t, table, v, key(i))
				continue
			}
			v = v.Apply(v.Index()+1, []iam.Change{change})
			table.Retire(v.Index(), &change)
			checkUses(t, table)
		}
	})
}

func checkCaller(t *rapid.T, table *callers, v *state.View, id iam.AccessKeyID) {
	c := table.find(v, id)
	want, ok := authz.Resolve(v, id)
	if c == nil || !ok || c.id != id || c.identity.UserID() != want.UserID() || len(c.identity.Policies.Identity) != len(want.Policies.Identity) {
		t.Fatalf("caller %s is %+v, want %+v", id, c, want)
	}
	checkUses(t, table)
}

func checkUses(t *rapid.T, table *callers) {
	want := 0
	held := map[*caller]bool{}
	for i := range table.ways {
		if c := table.ways[i].Load(); c != nil && c.retiredAt.Load() == 0 {
			held[c] = true
			want += len(c.identity.Records)
		}
	}
	for record, first := range table.uses {
		var before *use
		for u := first; u != nil; before, u = u, u.next {
			if !held[u.caller] || u.prev != before {
				t.Fatalf("%+v is used by %s, which is not in the table, or the list is broken", record, u.caller.id)
			}
			want--
		}
		if first == nil {
			t.Fatalf("%+v is used by nobody and in the table", record)
		}
	}
	if want != 0 {
		t.Fatalf("%d uses are missing", want)
	}
}

// TestTheCallerOfADeletedSessionIsReleased also if another change has retired the caller before.
func TestTheCallerOfADeletedSessionIsReleased(t *testing.T) {
	t.Parallel()
	const sessions = 100
	user := iam.Change{User: &iam.User{Account: iam.FirstAccount, Name: "ann", Path: "/", ID: "AIDAANN", Status: iam.Active}}
	v := state.NewNarrowBuilder().View(0).Apply(1, []iam.Change{user})
	table := newCallers(v.Index(), 1024*waysPerSet)
	apply := func(c iam.Change) {
		v = v.Apply(v.Index()+1, []iam.Change{c})
		table.Retire(v.Index(), &c)
	}
	var used []weak.Pointer[caller]
	countLive := func() (n int) {
		runtime.GC()
		for _, p := range used {
			if p.Value() != nil {
				n++
			}
		}
		return n
	}
	for i := range sessions {
		key := iam.AccessKeyID(fmt.Sprint("ASIA", i))
		apply(iam.Change{Session: &iam.Session{Key: key, Kind: iam.SessionToken, Parent: user.User.Ref(), ParentID: user.User.ID, Expires: 1}})
		used = append(used, weak.Make(table.find(v, key)))
		if i == sessions/2 {
			apply(user)
		}
	}
	before := countLive()
	for i := range sessions - 1 {
		apply(iam.Change{Delete: &iam.Deletion{Table: iam.TableSessions, Name: fmt.Sprint("ASIA", i)}})
	}
	if after := countLive(); before < sessions/2 || after != 1 {
		t.Errorf("%d callers in memory before all sessions but one were deleted, and %d after", before, after)
	}
	runtime.KeepAlive(table)
}
