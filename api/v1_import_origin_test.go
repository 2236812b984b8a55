package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// imports sends an import as the root and returns its plan, or the refusal.
func (w *world) imports(in portable.Import) (portable.Plan, answer) {
	w.t.Helper()
	in.Format = portable.Format
	body, err := json.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	a := w.json(w.root, "POST", "/v1/import", string(body))
	var plan portable.Plan
	json.Unmarshal([]byte(a.body), &plan)
	return plan, a
}

func from(source string, d portable.Document) portable.Import {
	d.Source = source
	return portable.Import{Document: d}
}

// site is an application user that has the name of an administrator here, and what would
// lead to one in other ways.
func site() portable.Document {
	return portable.Document{
		Policies:        []portable.Policy{{Name: "team", Document: portable.Text(allow("s3:GetObject", "*"))}},
		Groups:          []portable.Group{{Name: "staff", Policies: []string{"team"}}},
		Users:           []portable.User{{Name: "admin", Secret: "Application-1", Policies: []string{"team"}, Groups: []string{"staff"}}},
		ServiceAccounts: []portable.ServiceAccount{{ID: "APPSERVICE", Secret: "appservice", Parent: "admin"}},
	}
}

// TestAnImportJoinsOnlyItsOwn holds that an identity of another origin is left alone, also
// by what is only attached to it, until the operator adopts it.
func TestAnImportJoinsOnlyItsOwn(t *testing.T) {
	t.Parallel()
	for name, make := range map[string]func(*world){
		"the user": func(w *world) { w.user("admin", allow("*", "*")) },
		"the policy": func(w *world) {
			w.must(w.root, "CreatePolicy", "PolicyName", "team", "PolicyDocument", allow("s3:*", "*"))
		},
		"the group": func(w *world) {
			w.must(w.root, "CreateGroup", "GroupName", "staff")
			w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", home+"policy/readwrite")
		},
		"the user of another site": func(w *world) {
			w.imports(from("minio:us", portable.Document{Users: []portable.User{{Name: "admin", Secret: "Application-1"}}}))
		},
		"a user of another case": func(w *world) {
			w.imports(from("minio:eu", portable.Document{Users: []portable.User{{Name: "Admin", Secret: "Application-1"}}}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			make(w)
			before := w.store.View().Sum()
			in := from("minio:eu", site())
			in.DryRun = true
			plan, a := w.imports(in)
			w.want(a, 200, "")
			if strings.Contains(a.body, "--adopt") == (name == "the user") || !slices.Contains(planned(plan), "refuse user admin") || !slices.Contains(planned(plan), "refuse service account APPSERVICE") {
				t.Fatalf("%s", a.body)
			}
			in.DryRun = false
			if _, a := w.imports(in); a.status == 200 || w.store.View().Sum() != before {
				t.Errorf("imported all the same: %s", a.body)
			}
			in.Adopt = []string{"user/admin", "policy/te*", "group/staff"}
			if plan, a := w.imports(in); !plan.Applied {
				t.Fatalf("with leave: %s", a.body)
			}
			in.Adopt = nil
			if plan, a := w.imports(in); name != "a user of another case" && plan.Count(portable.Same) != 4 {
				t.Errorf("once adopted it is the source's own: %s", a.body)
			}
		})
	}
}

// TestARoleTrustsWhoItNames has a role of another account trust its user bob, who is
// somebody else here.
func TestARoleTrustsWhoItNames(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("bob")
	role := portable.Role{Name: "deploy", Trust: portable.Text(trustIn(home + "user/bob"))}
	if plan, a := w.imports(from("aws:123456789012", portable.Document{Roles: []portable.Role{role}})); plan.Applied || !strings.Contains(a.body, "user/bob") {
		t.Errorf("another bob is let in: %s", a.body)
	}
	if plan, a := w.imports(from("apply:infra", portable.Document{Roles: []portable.Role{role}})); !plan.Applied {
		t.Errorf("files for this store mean its own bob: %s", a.body)
	}
}

// TestAListMayNameBuiltInPolicies as every other call may. In another system the same name is
// another policy.
func TestAListMayNameBuiltInPolicies(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]bool{"": true, "csv:": true, "apply:infra": true, "minio:eu": false, "aws:123456789012": false} {
		w := newWorld(t)
		plan, a := w.imports(from(source, portable.Document{Users: []portable.User{{Name: "ann", Policies: []string{"administrator", "readonly"}}}}))
		if plan.Applied != want {
			t.Errorf("source %q: %s", source, a.body)
		}
		if !want {
			continue
		}
		if got := w.must(w.root, "ListAttachedUserPolicies", "UserName", "ann").texts("PolicyArn"); !slices.Contains(got, "arn:aws:iam::aws:policy/administrator") || len(got) != 2 {
			t.Errorf("source %q: %q", source, got)
		}
	}
}

func TestWhatIsOneHereIsNotImported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	in := from("minio:eu", portable.Document{
		Policies: []portable.Policy{{Name: "Reports", Document: portable.Text(allow("s3:*", "*"))}, {Name: "reports", Document: portable.Text(allow("s3:GetObject", "*"))}},
		Users:    []portable.User{{Name: "Lena", Secret: "Secret-One"}, {Name: "lena", Secret: "Secret-Two"}, {Name: "x", Keys: []portable.Key{{ID: "SHARED", Secret: "secretsecret"}}}, {Name: "fine"}},
		ServiceAccounts: []portable.ServiceAccount{
			{ID: "SHARED", Secret: "othersecret", Parent: "fine"}, {ID: "TWICE", Secret: "secret-of-one", Parent: "fine"}, {ID: "TWICE", Secret: "secret-of-two", Parent: "fine"},
		},
	})
	in.DryRun = true
	plan, _ := w.imports(in)
	if got := planned(plan); plan.Count(portable.Refuse) != len(got)-1 || !slices.Contains(got, "create user fine") {
		t.Errorf("%q", got)
	}
}

// TestAdministratorsOfAnotherSystemNeedLeave imports users with different ways to more
// rights.
func TestAdministratorsOfAnotherSystemNeedLeave(t *testing.T) {
	t.Parallel()
	const self = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:*AccessKey*","Resource":"arn:aws:iam::*:user/${aws:username}"}]}`
	conditional := strings.Replace(allow("iam:*", "*"), `"Resource"`, `"Condition":{"Bool":{"aws:MultiFactorAuthPresent":"true"}},"Resource"`, 1)
	for name, c := range map[string]struct {
		document string
		boundary string
		leave    bool
	}{
		"everything":                  {allow("*", "*"), "", true},
		"keys of a path":              {allow("iam:CreateAccessKey", home+"user/team/*"), "", true},
		"with a condition":            {conditional, "", true},
		"all but storage":             {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":"s3:*","Resource":"*"}]}`, "", true},
		"within a boundary":           {allow("*", "*"), "storage", false},
		"everything of storage":       {allow("*", "arn:aws:s3:::*"), "", false},
		"its own keys":                {self, "", false},
		"a look at identities":        {allow("iam:Get* iam:List*", "*"), "", false},
		"all but identities":          {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":"iam:*","Resource":"*"}]}`, "", false},
		"everything, identities deny": {`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"iam:*","Resource":"*"}]}`, "", false},
	} {
		w := newWorld(t)
		in := from("aws:123456789012", portable.Document{
			Policies: []portable.Policy{{Name: "p", Document: portable.Text(c.document)}, {Name: "storage", Document: portable.Text(allow("s3:*", "*"))}},
			Users:    []portable.User{{Name: "u", Policies: []string{"p"}, Boundary: c.boundary}},
		})
		plan, a := w.imports(in)
		if plan.Applied == c.leave || c.leave && !strings.Contains(a.message, "--allow-administrators") {
			t.Errorf("%s: %s", name, a.body)
		}
		in.AllowAdministrators = true
		if plan, a := w.imports(in); c.leave && (!plan.Applied || !strings.Contains(a.body, "administers identities")) {
			t.Errorf("%s, with leave: %s", name, a.body)
		}
	}
	w := newWorld(t)
	d := portable.Document{Policies: []portable.Policy{{Name: "p", Document: portable.Text(allow("s3:*", "*"))}}, Users: []portable.User{{Name: "u", Policies: []string{"p"}}}}
	w.imports(from("aws:123456789012", d))
	d.Policies[0].Document = portable.Text(allow("*", "*"))
	if plan, a := w.imports(from("aws:123456789012", d)); plan.Applied || !strings.Contains(a.message, "policy p") {
		t.Errorf("a policy that somebody has already: %s", a.body)
	}
}

func TestOldVersionsMakeRoom(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for n := range 8 {
		document := portable.Text(allow("s3:GetObject", fmt.Sprintf("arn:aws:s3:::b%d/*", n)))
		if plan, a := w.imports(from("minio:eu", portable.Document{Policies: []portable.Policy{{Name: "p", Document: document}}})); !plan.Applied {
			t.Fatalf("import %d: %s", n, a.body)
		} else if n > 4 && !strings.Contains(a.body, "delete the oldest version") {
			t.Errorf("import %d does not say so: %s", n, a.body)
		}
		if p, _ := w.store.View().PolicyNamed(account, "p"); p.DefaultDocument() != string(document) {
			t.Errorf("import %d is not the default version", n)
		}
	}
}

func TestWhatWasDisabledHereStaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	in := from("minio:eu", portable.Document{Users: []portable.User{{Name: "u", Secret: "Secret-One"}}})
	w.imports(in)
	w.mustJSON(w.root, "PATCH", "/v1/users/u", `{"status":"Inactive"}`)
	w.mustJSON(w.root, "PATCH", "/v1/users/u/access-keys/u", `{"status":"Inactive"}`)
	in.Users[0].Secret = "Secret-Two"
	w.imports(in)
	u, _ := w.store.View().User(account, "u")
	key, _ := w.store.View().AccessKey("u")
	if u.Status != iam.Inactive || key.Status != iam.Inactive {
		t.Errorf("user %v, key %v", u.Status, key.Status)
	}
}

// TestLimitsAreRaisedInTheSameStep imports what goes beyond several settings.
func TestLimitsAreRaisedInTheSameStep(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	long := portable.Text(allow(strings.Repeat("s3:GetObject ", 400), "*"))
	d := portable.Document{Policies: []portable.Policy{{Name: "long", Document: long}}, Users: []portable.User{{Name: "u", Policies: []string{"long"}}}}
	for n := range 12 {
		d.Groups = append(d.Groups, portable.Group{Name: fmt.Sprint("g", n)})
		d.Users[0].Groups = append(d.Users[0].Groups, fmt.Sprint("g", n))
	}
	in := from("minio:eu", d)
	in.DryRun = true
	plan, a := w.imports(in)
	if len(plan.Limits) != 2 || plan.Limits[0].Setting != "policy_size" || plan.Limits[1].Needed != 12 || !strings.Contains(plan.Items[0].Reason, "policy_size") {
		t.Fatalf("%s", a.body)
	}
	in.DryRun, in.RaiseLimits = false, true
	if plan, a := w.imports(in); !plan.Applied || w.store.View().Settings().GroupsPerUser != 12 {
		t.Errorf("%s", a.body)
	}
}

// TestAnExactImportTakesAway brings a user to what the document says, and nothing more.
func TestAnExactImportTakesAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := clone(everything)
	d.Users[0].Keys[0].Secret, d.ServiceAccounts[0].Secret = "importedsecret", "servicesecret"
	d.Users[0].Disabled = true
	w.imports(from("apply:infra", d))
	d.Users[0] = portable.User{Name: "alice", Policies: []string{"up"}}
	in := from("apply:infra", d)
	w.imports(in)
	if u, _ := w.store.View().User(account, "alice"); len(u.Attached) != 2 || u.Boundary == "" || u.Status != iam.Inactive {
		t.Errorf("an import that is not exact took something away: %+v", u)
	}
	in.Exact = true
	if plan, a := w.imports(in); !plan.Applied {
		t.Fatal(a.body)
	}
	u, _ := w.store.View().User(account, "alice")
	if len(u.Attached) != 1 || u.Boundary != "" || u.Status != iam.Active || len(u.Groups)+len(u.Inline)+len(u.Tags) != 0 || u.POSIX != nil {
		t.Errorf("%+v", u)
	}
	if plan, a := w.imports(in); plan.Count(portable.Same) != len(plan.Items) {
		t.Errorf("again: %s", a.body)
	}
}

func TestAnExportOfOneOrigin(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("own")
	w.imports(from("apply:infra", site()))
	var d portable.Document
	json.Unmarshal([]byte(w.json(w.root, "GET", "/v1/export?origin=apply:infra", "").body), &d)
	if d.Len() != 3 || d.Source != "doorward:test" {
		t.Errorf("%+v", d)
	}
}

func TestAPlanShowsWhatAnAdoptedUserKeeps(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	delegate := w.user("delegate", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["doorward:Import","iam:CreateUser"],"Resource":"*"}]}`)
	for name, row := range map[string]struct {
		document         string
		isAdministrative bool
	}{
		"backup":       {allow("doorward:SaveSnapshot", "*"), true},
		"helpdesk":     {allow("iam:CreateAccessKey", home+"user/*"), true},
		"wildcard":     {allow("*", "*"), true},
		"all-but-s3":   {strings.Replace(allow("s3:*", "*"), `"Action"`, `"NotAction"`, 1), true},
		"application":  {allow("s3:*", "*"), false},
		"self-service": {allow("iam:CreateAccessKey", home+"user/${aws:username}"), false},
	} {
		w.must(w.root, "CreateUser", "UserName", name)
		w.must(w.root, "CreateGroup", "GroupName", name)
		w.must(w.root, "PutGroupPolicy", "GroupName", name, "PolicyName", "inherited", "PolicyDocument", row.document)
		w.must(w.root, "AddUserToGroup", "GroupName", name, "UserName", name)
		in := from("minio:eu", portable.Document{Format: portable.Format, Users: []portable.User{{Name: name}}})
		in.DryRun = true
		if _, a := w.imports(in); strings.Contains(a.body, "--adopt") == row.isAdministrative || !strings.Contains(a.body, "inherited") {
			t.Errorf("%s: %s", name, a.body)
		}
		in.Adopt = []string{"user/*"}
		if _, a := w.imports(in); strings.Contains(a.body, "it keeps administrative") != row.isAdministrative || !strings.Contains(a.body, "inherited") {
			t.Errorf("%s, adopted: %s", name, a.body)
		}
		body, _ := json.Marshal(in)
		if a := w.json(delegate, "POST", "/v1/import", string(body)); a.status != 200 || strings.Contains(a.body, "inherited") {
			t.Errorf("%s, for a caller who cannot read policies: %s", name, a.body)
		}
	}
}
