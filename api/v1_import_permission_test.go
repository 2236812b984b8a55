package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// TestAnImportTellsStrangersNothing has somebody who may only import ask about what is
// stored. Right or wrong, there or not: the answer is the same.
func TestAnImportTellsStrangersNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := clone(everything)
	d.Users[0].Keys[0].Secret, d.ServiceAccounts[0].Secret = "importedsecret", "servicesecret"
	if _, a := w.imported(w.root, false, d); a.status != 200 {
		t.Fatal(a.body)
	}
	stranger := w.user("stranger", allow("doorward:Import", "*"))
	answers := func(d portable.Document, name, other string) string {
		plan, a := w.imported(stranger, true, d)
		w.want(a, 200, "")
		if plan.Count(portable.Refuse) != len(plan.Items) {
			t.Errorf("not refused: %v", planned(plan))
		}
		text, _ := json.Marshal(plan.Items)
		return strings.ReplaceAll(string(text), name, other)
	}
	other := clone(d)
	other.Users[0].Name, other.ServiceAccounts[0].Parent, other.Groups[0].Name, other.Roles[0].Name = "nobody", "nobody", "none", "norole"
	other.Users[0].Groups[0], other.Policies[0].Name, other.Policies[1].Name = "none", "nopolicy", "nolimit"
	right := answers(d, "", "")
	wrong := clone(d)
	wrong.Users[0].Secret, wrong.Users[0].Keys[0].Secret, wrong.ServiceAccounts[0].Secret = "Wrong-Guess-1", "wrongguess1", "wrongguess2"
	if got := answers(wrong, "", ""); got != right {
		t.Errorf("a wrong secret is told from the right one:\n%s\n%s", got, right)
	}
	missing := answers(other, "", "")
	for from, to := range map[string]string{"nobody": "alice", "none": "eng", "norole": "deploy", "nopolicy": "up", "nolimit": "limit"} {
		missing = strings.ReplaceAll(missing, `"`+from+`"`, `"`+to+`"`)
	}
	if missing != right {
		t.Errorf("what is not there is told from what is:\n%s\n%s", missing, right)
	}
}

// facet is a part of what a user or role may get: by a call for it alone, in which KIND
// stands for User or Role, and by a field of a document.
type facet struct {
	call    []string
	created int // from this parameter on, the call that creates the identity takes it; 0: it does not
	users   bool
	set     func(*portable.User)
}

func tagFacet(key, value string) facet {
	return facet{[]string{"TagKIND", "KINDName", "own", "Tags.member.1.Key", key, "Tags.member.1.Value", value}, 3, false,
		func(u *portable.User) { u.Tags = []portable.Tag{{Key: key, Value: value}} }}
}

func attachFacet(policy string) facet {
	return facet{[]string{"AttachKINDPolicy", "KINDName", "own", "PolicyArn", home + "policy/" + policy}, 0, false,
		func(u *portable.User) { u.Policies = []string{policy} }}
}

func boundFacet(policy string) facet {
	return facet{[]string{"PutKINDPermissionsBoundary", "KINDName", "own", "PermissionsBoundary", home + "policy/" + policy}, 3, false,
		func(u *portable.User) { u.Boundary = policy }}
}

var (
	// facets are in the order in which an import takes them.
	facets = [][]facet{
		{{[]string{"PATCH", "/v1/users/own", `{"posix":{"uid":1,"gid":2}}`}, 3, true, func(u *portable.User) { u.POSIX = portable.IDs(1, 2) }}},
		{boundFacet("limit"), boundFacet("readwrite")},
		{tagFacet("team", "red"), tagFacet("clearance", "top")},
		{{[]string{"AddUserToGroup", "UserName", "own", "GroupName", "gang"}, 0, true, func(u *portable.User) { u.Groups = []string{"gang"} }}},
		{attachFacet("limit"), attachFacet("readwrite")},
		{{[]string{"PutKINDPolicy", "KINDName", "own", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*")}, 0, false,
			func(u *portable.User) {
				u.Inline = []portable.Inline{{Name: "p", Document: portable.Text(allow("s3:*", "*"))}}
			}}},
		{{[]string{"PUT", "/v1/users/own/secret-key", `{"secret_key":"Battery-Staple"}`}, 0, true, func(u *portable.User) { u.Secret = "Battery-Staple" }}},
	}
	importActions = strings.Fields("CreateUser AttachUserPolicy PutUserPolicy TagUser PutUserPermissionsBoundary UpdateUser CreateAccessKey AddUserToGroup " +
		"CreateRole AttachRolePolicy PutRolePolicy TagRole PutRolePermissionsBoundary UpdateAssumeRolePolicy")
	importConditions = []string{`{}`, `{}`, `{"StringEquals":{"iam:PermissionsBoundary":"` + limitARN + `"}}`, `{"StringEquals":{"iam:ResourceTag/team":"red"}}`,
		`{"StringEquals":{"aws:RequestTag/team":"red"}}`, `{"ArnEquals":{"iam:PolicyARN":"` + limitARN + `"}}`, `{"Null":{"aws:RequestTag/team":"true"}}`,
		`{"Null":{"iam:PermissionsBoundary":"true"}}`, `{"ForAllValues:StringEquals":{"aws:TagKeys":["team"]}}`, `{"StringNotEqualsIfExists":{"aws:ResourceTag/team":"red"}}`}
)

func randomRights(t *rapid.T) string {
	statements := []string{`{"Effect":"Allow","Action":"doorward:Import","Resource":"*"}`}
	for range rapid.IntRange(1, 3).Draw(t, "statements") {
		some := rapid.SliceOfNDistinct(rapid.SampledFrom(importActions), 1, 3, rapid.ID[string]).Draw(t, "actions")
		effect, actions := "Deny", `"iam:`+strings.Join(some, `","iam:`)+`"`
		if rapid.IntRange(0, 2).Draw(t, "effect") > 0 {
			effect, actions = "Allow", `"iam:*"`
		}
		resource := rapid.SampledFrom([]string{"*", "*", home + "*/team/*"}).Draw(t, "resource")
		condition := rapid.SampledFrom(importConditions).Draw(t, "condition")
		statements = append(statements, fmt.Sprintf(`{"Effect":%q,"Action":[%s],"Resource":%q,"Condition":%s}`, effect, actions, resource, condition))
	}
	return strings.ReplaceAll(`{"Version":"2012-10-17","Statement":[`+strings.Join(statements, ",")+`]}`, `,"Condition":{}`, "")
}

// TestAnImportAsksWhatTheCallsAsk compares an import with the calls that do the same, for
// random callers: one is refused if and only if the other is.
func TestAnImportAsksWhatTheCallsAsk(t *testing.T) {
	tier.CI(t)
	checks(t, "400")
	outcomes := map[bool]int{}
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		defer w.http.Close()
		w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("s3:*", "*"))
		w.must(w.root, "CreateGroup", "GroupName", "gang")
		kind := rapid.SampledFrom([]string{"User", "Role"}).Draw(rt, "kind")
		creates := []string{"CreateKIND", "KINDName", "own", "Path", "/team/"}
		var calls [][]string
		if kind == "Role" {
			creates = append(creates, "AssumeRolePolicyDocument", trustRoot)
			calls = [][]string{{"UpdateAssumeRolePolicy", "RoleName", "own", "PolicyDocument", trustRoot}}
		}
		named := func(call []string) []string {
			return strings.Split(strings.ReplaceAll(strings.Join(call, "\x00"), "KIND", kind), "\x00")
		}
		exists := rapid.Bool().Draw(rt, "exists")
		if exists {
			has := rapid.SampledFrom([][]string{nil, {"Tags.member.1.Key", "team", "Tags.member.1.Value", "red"}, {"PermissionsBoundary", limitARN}}).Draw(rt, "has")
			made := named(append(slices.Clone(creates), has...))
			w.must(w.root, made[0], made[1:]...)
		}
		caller := w.user("caller", randomRights(rt))
		u := portable.User{Name: "own", Path: "/team/"}
		if !exists {
			calls = [][]string{creates}
		}
		for _, choice := range facets {
			if choice[0].users && kind == "Role" || rapid.IntRange(0, 2).Draw(rt, "chosen") > 0 {
				continue
			}
			f := rapid.SampledFrom(choice).Draw(rt, "facet")
			f.set(&u)
			if !exists && f.created > 0 {
				calls[0] = append(calls[0], f.call[f.created:]...)
			} else {
				calls = append(calls, f.call)
			}
		}
		if len(calls) == 0 {
			return
		}
		d := portable.Document{Users: []portable.User{u}}
		if kind == "Role" {
			d = portable.Document{Roles: []portable.Role{{Name: u.Name, Path: u.Path, Trust: portable.Text(trustRoot), Policies: u.Policies, Inline: u.Inline, Boundary: u.Boundary, Tags: u.Tags}}}
		}
		plan, a := w.imported(caller, true, d)
		if a.status != 200 {
			rt.Fatal(a.body)
		}
		reason := plan.Items[0].Reason
		if reason != "" && !strings.HasPrefix(reason, "AccessDenied") {
			rt.Fatalf("refused for another reason: %s", reason)
		}
		refused := ""
		for _, call := range calls {
			call = named(call)
			var a answer
			if strings.HasPrefix(call[1], "/v1/") {
				a = w.json(caller, call[0], call[1], call[2])
			} else {
				a = w.call(caller, call[0], call[1:]...)
			}
			if a.code == "AccessDenied" {
				refused = fmt.Sprint(call, a.message)
				break
			} else if a.status != 200 {
				rt.Fatalf("%q: %s", call, a.body)
			}
		}
		if (refused != "") != (reason != "") {
			rt.Fatalf("the import is refused: %q\nthe calls are: %q", reason, refused)
		}
		outcomes[refused != ""]++
	})
	if outcomes[true] < 50 || outcomes[false] < 50 {
		t.Errorf("too few of one kind: %v", outcomes)
	}
}

// TestImportsGetNoPolicyOfOtherAccounts, and do not tell whether there is one.
func TestImportsGetNoPolicyOfOtherAccounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreatePolicy", "PolicyName", "secret", "PolicyDocument", allow("s3:*", "*"))
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for _, source := range []string{"", "minio:berlin", "apply:team", "doorward:test/111111111111"} {
		for _, document := range []string{
			`"users":[{"name":"u","policies":["ARN"]}]`,
			`"users":[{"name":"u","permissions_boundary":"ARN"}]`,
			`"groups":[{"name":"g","policies":["ARN"]}]`,
			`"roles":[{"name":"r","trust_policy":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"111111111111"},"Action":"sts:AssumeRole"}]},"policies":["ARN"]}]`,
		} {
			ask := func(policy string) answer {
				body := fmt.Sprintf(`{"format":"doorward/1","source":%q,%s}`, source, document)
				return w.json(tenant, "POST", "/v1/import", strings.ReplaceAll(body, "ARN", "arn:aws:iam::"+string(account)+":policy/"+policy))
			}
			there, absent := ask("secret"), ask("absent")
			if there.status != 404 || !strings.Contains(there.message, "secret") || there.status != absent.status || there.message != strings.ReplaceAll(absent.message, "absent", "secret") {
				t.Errorf("%s from %q: a policy that there is: %d %s, and none: %d %s", document, source, there.status, there.message, absent.status, absent.message)
			}
		}
	}
}

// TestAnImportTakesNothingForDoneThatIsNot has somebody who may attach policies only within a
// boundary say that a user has it.
func TestAnImportTakesNothingForDoneThatIsNot(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "CreateUser", "UserName", "free")
	lead := w.user("lead", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"doorward:Import","Resource":"*"},
		{"Effect":"Allow","Action":["iam:AttachUserPolicy","iam:PutUserPermissionsBoundary"],"Resource":"*","Condition":{"StringEquals":{"iam:PermissionsBoundary":"`+limitARN+`"}}}]}`)
	for _, given := range []string{``, `,"given":{"format":"doorward/1","users":[{"name":"free","permissions_boundary":"limit"}]}`} {
		a := w.json(lead, "POST", "/v1/import", `{"format":"doorward/1","users":[{"name":"free","policies":["readwrite"]}]`+given+`}`)
		if u, _ := w.store.View().User(iam.FirstAccount, "free"); a.status != 403 || len(u.Attached) > 0 {
			t.Errorf("%q: %d %s, and free has %v", given, a.status, a.body, u.Attached)
		}
	}
}
