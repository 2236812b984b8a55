package api

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// lately is an activity of which a test says what is known.
type lately struct {
	nodeapi.Inactive
	uses  map[string]map[string]iam.Day // by the name of a user
	since iam.Day
}

func (l *lately) Known(context.Context) nodeapi.LastUses {
	return nodeapi.LastUses{Of: func(by iam.Ref) map[string]iam.Day { return l.uses[by.Name] }, Since: l.since}
}

// noted records what is used, as nodes do, and what people of directories use from a day on.
type noted struct {
	uses   map[iam.Ref]map[string]iam.Day
	people iam.Day
}

func (n *noted) Note(by iam.Ref, action string) {
	if n.uses[by] == nil {
		n.uses[by] = map[string]iam.Day{}
	}
	n.uses[by][action] = math.MaxUint32
}

func (n *noted) Known(context.Context) nodeapi.LastUses {
	return nodeapi.LastUses{Of: func(by iam.Ref) map[string]iam.Day { return n.uses[by] }, People: n.people}
}

// TestActionsUsedByLDAPUsersAreNotUnused: a policy that they have too keeps what any holder uses, and as long as
// their uses are not known nothing is said of it.
func TestActionsUsedByLDAPUsersAreNotUnused(t *testing.T) {
	t.Parallel()
	directory := people{"carol": {DN: "uid=carol", Name: "carol", Groups: []string{"cn=staff"}}}
	used := &noted{uses: map[iam.Ref]map[string]iam.Day{}}
	w := newWorldAs(t, call.Config{Activity: used, Directories: inFirst(directory)})
	w.user("alice")
	for _, name := range []string{"both", "users"} {
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", allow("iam:ListUsers iam:ListRoles", "*"))
		w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", home+"policy/"+name)
	}
	w.mustJSON(w.root, "POST", "/v1/identity-providers/ldap/attach", `{"dn":"cn=staff","policy":"`+home+`policy/both"}`)
	w.must(w.signIn("carol"), "ListUsers")

	if all := w.json(w.root, "GET", "/v1/unused-access", "").body; strings.Contains(all, "both") || !strings.Contains(all, "users") {
		t.Errorf("all: %s", all)
	}
	if one := w.json(w.root, "GET", "/v1/unused-access?policy=both", "").body; !strings.Contains(one, `"people":true`) || strings.Contains(one, "document") {
		t.Errorf("by its name: %s", one)
	}
	used.people = 1
	var answer struct{ Policies []v1.UnusedPolicy }
	json.Unmarshal([]byte(w.json(w.root, "GET", "/v1/unused-access?policy=both", "").body), &answer)
	if len(answer.Policies) != 1 || answer.Policies[0].People || !strings.Contains(answer.Policies[0].Document, "ListUsers") || strings.Contains(answer.Policies[0].Document, "ListRoles") {
		t.Errorf("once the uses are known: %+v", answer)
	}
}

func TestUnusedAccess(t *testing.T) {
	t.Parallel()
	activity := &lately{uses: map[string]map[string]iam.Day{}}
	w := newWorldAs(t, call.Config{Activity: activity})
	today := iam.At(w.now()).Day()
	activity.since = today - 200
	w.user("alice")
	w.user("bob")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "bob")
	for name, actions := range map[string]string{"uploads": `["s3:PutObject","s3:DeleteObject"]`, "reading": `"s3:GetObject"`, "nobodys": `"s3:GetObject"`} {
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":`+actions+`,"Resource":"*"}]}`)
	}
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::000000000000:policy/uploads")
	w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", "arn:aws:iam::000000000000:policy/uploads")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::000000000000:policy/reading")
	activity.uses["alice"] = map[string]iam.Day{"s3:GetObject": today, "s3:DeleteObject": today - 90}
	activity.uses["bob"] = map[string]iam.Day{"s3:PutObject": today - 89}

	ask := func(query string) (answer struct {
		Complete bool
		Policies []v1.UnusedPolicy
		Marker   string
	}) {
		t.Helper()
		a := w.json(w.root, "GET", "/v1/unused-access"+query, "")
		if err := json.Unmarshal([]byte(a.body), &answer); err != nil || a.status != 200 {
			t.Fatalf("%d %s: %v", a.status, a.body, err)
		}
		return answer
	}
	all := ask("")
	if len(all.Policies) != 1 || !all.Complete {
		t.Fatalf("%+v; want one policy of which something was not used", all)
	}
	got := all.Policies[0]
	if got.Policy != "uploads" || got.Holders != 2 || fmt.Sprint(got.Actions) != "[{s3:DeleteObject "+dayOf(today-90)+" []}]" {
		t.Errorf("%+v", got)
	}
	if !strings.Contains(got.Document, "PutObject") || strings.Contains(got.Document, "DeleteObject") {
		t.Errorf("without what was not used: %s", got.Document)
	}
	if longer := ask("?days=91"); len(longer.Policies) != 0 {
		t.Errorf("in 91 days: %+v", longer.Policies)
	}
	if one := ask("?policy=READING&days=1"); len(one.Policies) != 0 {
		t.Errorf("of another policy: %+v", one.Policies)
	}
	if found, none := ask("?search=PLOAD"), ask("?search=reading"); len(found.Policies) != 1 || len(none.Policies) != 0 {
		t.Errorf("by a part of the name: %+v and %+v", found.Policies, none.Policies)
	}
	if longer := ask("?days=365"); longer.Complete {
		t.Error("365 days are said to be known after 200")
	}

	for _, inline := range []string{"first", "second"} {
		w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", inline, "PolicyDocument", allow("s3:GetObject s3:DeleteObject", "*"))
	}
	w.must(w.root, "PutGroupPolicy", "GroupName", "staff", "PolicyName", "third", "PolicyDocument", allow("s3:GetObject s3:PutObject", "*"))
	var seen []string
	for page := ask("?MaxItems=1"); ; page = ask("?MaxItems=1&Marker=" + page.Marker) {
		for _, p := range page.Policies {
			seen = append(seen, fmt.Sprint(p.Policy, " of ", p.User, p.Group, p.Role, ": ", p.Actions[0].Action))
		}
		if page.Marker == "" {
			break
		}
	}
	if got := strings.Join(seen, ", "); got != "uploads of : s3:DeleteObject, first of alice: s3:DeleteObject, second of alice: s3:DeleteObject, third of staff: s3:GetObject" {
		t.Errorf("with inline policies, page by page: %s", got)
	}
}

func TestUnusedBuiltinPoliciesCountTheHoldersOfOneAccount(t *testing.T) {
	t.Parallel()
	activity := &lately{uses: map[string]map[string]iam.Day{}}
	w := newWorldAs(t, call.Config{Activity: activity})
	const administrator = "arn:aws:iam::aws:policy/administrator"
	mia := w.tenant("mia", allow("*", "*"))
	attach := func(by credentials, user string, policies ...string) {
		w.must(by, "CreateUser", "UserName", user)
		for _, arn := range policies {
			w.must(by, "AttachUserPolicy", "UserName", user, "PolicyArn", arn)
		}
	}
	own := w.must(mia, "CreatePolicy", "PolicyName", "zeta", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	attach(mia, "ada", administrator, home+"policy/readonly", own)
	attach(mia, "bea", home+"policy/readonly", home+"policy/writeonly")
	attach(w.root, "otto", administrator, home+"policy/readonly", home+"policy/readwrite")
	activity.uses["otto"] = map[string]iam.Day{"s3:GetObject": iam.At(w.now()).Day()}
	list := func(by credentials, query string) (rows []string) {
		for marker := ""; len(rows) < 20; {
			var page v1.Unused
			decodeInto(t, w.json(by, "GET", "/v1/unused-access?"+query+marker, ""), &page)
			for _, p := range page.Policies {
				if p.ARN == "" {
					p.Policy = "inline"
				}
				rows = append(rows, fmt.Sprint(p.Policy, " ", p.Holders, p.Builtin, p.Document != ""))
			}
			if page.Marker == "" {
				break
			}
			marker = "&Marker=" + page.Marker
		}
		return rows
	}
	const ofTenant = "[zeta 1 false false administrator 1 true false readonly 2 true false writeonly 1 true false inline 1 false false]"
	for _, row := range []struct {
		by          credentials
		query, want string
	}{
		{mia, "MaxItems=100", ofTenant},
		{mia, "MaxItems=1", ofTenant},
		{mia, "policy=readonly", "[readonly 2 true false]"},
		{mia, "policy=" + administrator, "[administrator 1 true false]"},
		{w.root, "MaxItems=1", "[readonly 1 true true readwrite 1 true true administrator 1 true true]"},
	} {
		if got := fmt.Sprint(list(row.by, row.query)); got != row.want {
			t.Errorf("%s: %s, want %s", row.query, got, row.want)
		}
	}
}
