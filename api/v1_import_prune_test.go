package api

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// applied is a set of files with everything in it that a set can have.
func applied(keep bool) portable.Import {
	d := clone(everything)
	d.Users[0].Keys[0].Secret, d.ServiceAccounts[0].Secret = "importedsecret", "servicesecret"
	in := from(portable.SetSource("prod"), d)
	if !keep {
		in.Document = portable.Document{Source: in.Source, Users: []portable.User{{Name: "stays"}}}
	} else {
		in.Users = append(in.Users, portable.User{Name: "stays"})
	}
	in.Exact, in.Prune = true, true
	return in
}

// TestPruningDeletesWhatTheSetHasMadeAlone makes identities by hand, by a set and by another
// set, and takes all but one of the set's files away.
func TestPruningDeletesWhatTheSetHasMadeAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("byhand", allow("s3:GetObject", "*"))
	other := from(portable.SetSource("lab"), portable.Document{Users: []portable.User{{Name: "other"}}})
	if plan, a := w.imports(other); !plan.Applied {
		t.Fatal(a.body)
	}
	if plan, a := w.imports(applied(true)); !plan.Applied || plan.Count(portable.Delete) != 0 {
		t.Fatal(a.body)
	}
	w.must(w.root, "AddUserToGroup", "GroupName", "eng", "UserName", "byhand")
	before := w.store.View().Sum()
	if plan, a := w.imports(applied(true)); plan.Applied || plan.Count(portable.Same) != len(plan.Items) || w.store.View().Sum() != before {
		t.Fatalf("again: %s", a.body)
	}
	plan, a := w.imports(applied(false))
	want := []string{"same user stays", "delete service account IMPORTEDSERVICE", "delete user alice", "delete role deploy", "delete group eng", "delete policy limit", "delete policy up"}
	if !slices.Equal(planned(plan), want) || !plan.Applied {
		t.Fatalf("%s", a.body)
	}
	var left []string
	for u := range w.store.View().Users(account, "") {
		left = append(left, u.Name)
	}
	if want := []string{"byhand", "other", "stays"}; !slices.Equal(left, want) {
		t.Errorf("the users %q are left, want %q", left, want)
	}
}

// TestWhatSomethingElseNeedsIsNotDeleted holds that then nothing of the set is changed.
func TestWhatSomethingElseNeedsIsNotDeleted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.imports(applied(true))
	w.user("byhand", allow("s3:GetObject", "*"))
	w.must(w.root, "AttachUserPolicy", "UserName", "byhand", "PolicyArn", home+"policy/up")
	before := w.store.View().Sum()
	_, a := w.imports(applied(false))
	w.want(a, 409, "DeleteConflict")
	if w.store.View().Sum() != before {
		t.Error("something was changed")
	}
}

// TestOtherFilesOfTheSameNameDeleteNothing holds that a set is not emptied by a directory
// that has nothing of it.
func TestOtherFilesOfTheSameNameDeleteNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.imports(applied(true))
	in := from(portable.SetSource("prod"), portable.Document{Users: []portable.User{{Name: "somebody"}}})
	in.Prune = true
	_, a := w.imports(in)
	w.want(a, 409, "DeleteConflict")
	in.Kept = []string{"user/STAYS"}
	if plan, a := w.imports(in); !plan.Applied || plan.Count(portable.Delete) != 6 {
		t.Errorf("with a part of it elsewhere: %s", a.body)
	}
	in.Source = "minio:eu"
	_, a = w.imports(in)
	w.want(a, 400, "InvalidInput")
}

// TestFilesJoinWhatWasMadeByHand holds that files add to what a person has made and take
// nothing from it, until it is adopted.
func TestFilesJoinWhatWasMadeByHand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("bob", allow("s3:GetObject", "*"))
	in := from(portable.SetSource("prod"), portable.Document{Users: []portable.User{{Name: "bob", Policies: []string{"readonly"}}}})
	in.Exact, in.Prune = true, true
	bob := func() *iam.User { u, _ := w.store.View().User(account, "bob"); return u }
	if plan, a := w.imports(in); !plan.Applied || len(bob().Attached) != 1 || len(bob().Inline) != 1 || bob().Origin != "" {
		t.Fatalf("%s", a.body)
	}
	lab := in
	lab.Source = portable.SetSource("lab")
	in.Adopt = []string{"user/bob"}
	if plan, a := w.imports(in); !plan.Applied || len(bob().Inline) != 0 || bob().Origin != in.Source {
		t.Errorf("adopted: %s", a.body)
	}
	if _, a := w.imports(lab); a.code != "EntityAlreadyExists" {
		t.Errorf("another set joins it: %s", a.body)
	}
}
