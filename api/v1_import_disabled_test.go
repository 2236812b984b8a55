package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

const annsSecret = "Correct-Horse-1"

// setWithAnn is a pruned set of files with the user ann.
func setWithAnn(isDisabled bool) portable.Import {
	in := from(portable.SetSource("prod"), portable.Document{Users: []portable.User{{Name: "ann", Secret: annsSecret, Disabled: isDisabled}}})
	in.Exact, in.Prune = true, true
	return in
}

func (w *world) mustImport(in portable.Import) portable.Plan {
	w.t.Helper()
	plan, a := w.imports(in)
	if a.status != 200 {
		w.t.Fatalf("import: %d %s", a.status, a.body)
	}
	return plan
}

// changeAnn runs one step of [TestApplyEnablesOnlyTheUsersThatItsFilesDisabled].
func (w *world) changeAnn(step string) {
	w.t.Helper()
	in := setWithAnn(strings.HasSuffix(step, "-disabled"))
	switch strings.TrimSuffix(step, "-disabled") {
	case "disable":
		w.mustJSON(w.root, "PATCH", "/v1/users/ann", `{"status":"Inactive"}`)
	case "enable":
		w.mustJSON(w.root, "PATCH", "/v1/users/ann", `{"status":"Active"}`)
	case "undo":
		w.mustUndo(w.root, w.newest())
	case "disable-unrecorded": // as before iam.DisabledByLevel
		w.putOldUser("ann", func(u *iam.User) { u.Status = iam.Inactive })
	case "import":
		in = from("csv:staff", in.Document)
		in.Adopt = []string{"user/ann"}
		w.mustImport(in)
	case "reimport":
		in.Source, in.Prune = w.mustJSON(w.root, "GET", "/v1/export", "")["source"].(string), false
		w.mustImport(in)
	case "add":
		in.Exact, in.Prune = false, false
		w.mustImport(in)
	case "apply":
		in.Adopt = []string{"user/ann"}
		w.mustImport(in)
		if plan := w.mustImport(in); plan.Items[0].Action != portable.Same {
			w.t.Errorf("a second %s is a change: %+v", step, plan)
		}
	default:
		w.t.Fatalf("unknown step %s", step)
	}
}

func TestApplyEnablesOnlyTheUsersThatItsFilesDisabled(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		steps     string // followed by an apply in which ann is not disabled
		isEnabled bool
	}{
		"an administrator's disabling stays":        {"apply disable", false},
		"a call enables the user":                   {"apply disable apply enable", true},
		"a file's disabling ends":                   {"apply apply-disabled", true},
		"also if the file created the user":         {"apply-disabled", true},
		"also without pruning":                      {"apply disable add-disabled", true},
		"also after the administrator's":            {"apply disable apply-disabled", true},
		"an administrator's after the file's stays": {"apply-disabled disable apply-disabled", false},
		"until the file disables the user again":    {"apply-disabled disable apply apply-disabled", true},
		"enabling removes both marks":               {"apply-disabled disable enable disable apply-disabled", true},
		"another source counts as a call":           {"apply reimport-disabled", false},
		"another source takes no disabling over":    {"apply disable reimport-disabled", false},
		"an adopted user stays disabled":            {"import-disabled", false},
		"an undo that disables counts as a call":    {"apply-disabled apply undo", false},
		"an undo that enables removes the marks":    {"apply-disabled enable disable undo apply-disabled", true},
		"an upgrade protects no earlier disabling":  {"apply disable-unrecorded", true},
		"disabling the user again does":             {"apply disable-unrecorded disable", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			for step := range strings.FieldsSeq(row.steps + " apply") {
				w.changeAnn(step)
			}
			if got := w.authenticates(credentials{"ann", annsSecret, ""}); got != row.isEnabled {
				t.Errorf("the key works: %v", got)
			}
			item := w.mustImport(setWithAnn(false)).Items[0]
			if strings.Contains(item.StaysDisabled, "doorward user enable ann") == row.isEnabled {
				t.Errorf("the plan has %+v", item)
			}
			if u, _ := w.store.View().User(account, "ann"); row.isEnabled && (u.DisabledByCall || u.DisabledBySource) {
				t.Errorf("the enabled user is %+v", u)
			}
		})
	}
}

func TestUndoLeavesNoMarkOnAnEnabledUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, step := range []string{"apply", "disable", "undo"} {
		w.changeAnn(step)
	}
	if u, _ := w.store.View().User(account, "ann"); u.Status != iam.Active || u.DisabledByCall {
		t.Errorf("the user is %+v", u)
	}
}

func TestApplyDoesNotResumeASuspendedUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.propose(iam.KeepPerson{User: iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN", DN: "uid=ann", Left: true, Origin: portable.SetSource("prod")}})
	in := setWithAnn(false)
	in.Users[0].Secret = ""
	plan := w.mustImport(in)
	if u, _ := w.store.View().User(account, "ann"); u.Status != iam.Inactive || plan.Items[0].StaysDisabled == "" {
		t.Errorf("the user is %+v after %+v", u, plan)
	}
}

func TestApplyDoesNotEnableADisabledGroup(t *testing.T) {
	t.Parallel()
	deny := migrate.DisabledGroup
	for _, isInSet := range []bool{false, true} {
		w := newWorld(t)
		in := from(portable.SetSource("prod"), portable.Document{Groups: []portable.Group{{Name: "staff"}}})
		in.Exact, in.Prune = true, true
		if isInSet {
			in.Policies = []portable.Policy{deny}
		} else {
			w.must(w.root, "CreatePolicy", "PolicyName", deny.Name, "PolicyDocument", string(deny.Document))
		}
		w.mustImport(in)
		w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", home+"policy/"+deny.Name)
		w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", string(readonly))
		plan := w.mustImport(in)
		g, _ := w.store.View().Group(account, "staff")
		isReported := plan.Items[len(plan.Items)-1].StaysDisabled != ""
		if want := map[bool]int{false: 1}[isInSet]; len(g.Attached) != want || isReported == isInSet {
			t.Errorf("with the policy in the set: %v, the group has %v after %+v", isInSet, g.Attached, plan)
		}
	}
}
