package api

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	urlpath "path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// rule is a statement of another system, without conditions.
type rule struct {
	Effect      string
	Action      []string `json:",omitempty"`
	NotAction   []string `json:",omitempty"`
	Resource    []string `json:",omitempty"`
	NotResource []string `json:",omitempty"`
}

// oldUser is a user or service account of another system. Names of policies are those that
// tell them apart there.
type oldUser struct {
	name, secret     string
	disabled         bool
	groups, policies []string
	boundary         string
	parent           *oldUser // of a service account; its own policy is the boundary
}

type oldGroup struct {
	disabled bool
	policies []string
}

// oldSite is another system before it is imported, and the reference for what its users may.
type oldSite struct {
	source   string
	policies map[string][]rule
	groups   map[string]oldGroup
	users    []*oldUser
}

func matches(patterns []string, text, user string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return wildcard(strings.ReplaceAll(p, "${aws:username}", user), text)
	})
}

func wildcard(pattern, text string) bool {
	switch {
	case pattern == "":
		return text == ""
	case pattern[0] == '*':
		return wildcard(pattern[1:], text) || text != "" && wildcard(pattern, text[1:])
	}
	return text != "" && (pattern[0] == '?' || pattern[0] == text[0]) && wildcard(pattern[1:], text[1:])
}

// allows is the evaluation of policies in its plainest form.
func allows(rules []rule, user, action, resource string) (allowed bool) {
	for _, r := range rules {
		about := (matches(r.Action, action, "") || len(r.NotAction) > 0 && !matches(r.NotAction, action, "")) &&
			(matches(r.Resource, resource, user) || len(r.NotResource) > 0 && !matches(r.NotResource, resource, user))
		if about && r.Effect == "Deny" {
			return false
		}
		allowed = allowed || about
	}
	return allowed
}

// may reports what a user might before the import.
func (s *oldSite) may(u *oldUser, action, resource string) bool {
	storage := strings.HasPrefix(action, "s3:")
	if u.disabled || strings.HasPrefix(action, "doorward:") || !storage && strings.HasPrefix(s.source, "minio:") {
		return false
	}
	name := u.name
	if u.parent != nil {
		name = u.parent.name // aws:username of a service account
	}
	if u.boundary != "" && !allows(s.policies[u.boundary], name, action, resource) {
		return false
	}
	if u.parent != nil {
		return s.may(u.parent, action, resource)
	}
	var rules []rule
	for _, p := range u.policies {
		rules = append(rules, s.policies[p]...)
	}
	for _, g := range u.groups {
		if s.groups[g].disabled {
			return false
		}
		for _, p := range s.groups[g].policies {
			rules = append(rules, s.policies[p]...)
		}
	}
	return allows(rules, u.name, action, resource)
}

// site draws a system whose names are hard to tell apart here.
func drawSite(t *rapid.T, source string) *oldSite {
	some := func(label string, most int, from ...string) []string {
		return rapid.SliceOfNDistinct(rapid.SampledFrom(from), min(1, most), most, rapid.ID[string]).Draw(t, label)
	}
	s := &oldSite{source: source, policies: map[string][]rule{}, groups: map[string]oldGroup{}}
	names := []string{"Reports", "reports", "readwrite", "minio-readwrite", "minio-disabled-group", "re ports", "r\u00e9ports", "re\u0301ports"}
	users := []string{"lena", "Lena", "admin", "app"}
	if strings.HasPrefix(source, "aws:") {
		account := strings.TrimPrefix(source, "aws:")
		names = []string{"arn:aws:iam::aws:policy/Reports", "arn:aws:iam::" + account + ":policy/reports", "arn:aws:iam::" + account + ":policy/team/readwrite",
			"arn:aws:iam::aws:policy/job-function/Admins", "arn:aws:iam::" + account + ":policy/Admins"}
		users = []string{"lena", "admin", "app"}
	}
	wide := []string{"*", "s3:*", "s3:GetObject", "iam:*", "s3:Put*"}
	if strings.HasPrefix(source, "minio:") {
		wide = []string{"*", "s3:*", "s3:GetObject", "*Object", "s*:*", "?am:*", "*:Put*"}
	}
	for _, name := range names {
		for range rapid.IntRange(1, 2).Draw(t, "rules") {
			r := rule{Effect: rapid.SampledFrom([]string{"Allow", "Allow", "Allow", "Deny"}).Draw(t, "effect")}
			if r.Action = []string{rapid.SampledFrom(wide).Draw(t, "action")}; rapid.IntRange(0, 3).Draw(t, "not") == 0 {
				r.Action, r.NotAction = nil, []string{rapid.SampledFrom([]string{"s3:DeleteObject", "s3:Put*", "iam:CreateUser"}).Draw(t, "action")}
			}
			resources := []string{rapid.SampledFrom([]string{"*", "arn:aws:s3:::*", "arn:aws:s3:::reports/*", "arn:aws:s3:::home/${aws:username}/*"}).Draw(t, "resource")}
			if r.Resource = resources; rapid.IntRange(0, 3).Draw(t, "not") == 0 {
				r.Resource, r.NotResource = nil, resources
			}
			s.policies[name] = append(s.policies[name], r)
		}
	}
	groups := []string{"staff", "Staff", "Data Team", "Data-Team"}
	if strings.HasPrefix(source, "aws:") {
		groups = []string{"staff", "ops"}
	}
	for _, name := range groups {
		s.groups[name] = oldGroup{strings.HasPrefix(source, "minio:") && rapid.IntRange(0, 4).Draw(t, "disabled") == 0, some("policies", 2, names...)}
	}
	for i, name := range some("users", 4, users...) {
		u := &oldUser{name: name, secret: fmt.Sprintf("Secret-%s-%d", source, i), groups: some("groups", 2, groups...), policies: some("policies", 3, names...)}
		u.disabled = strings.HasPrefix(source, "minio:") && rapid.IntRange(0, 4).Draw(t, "disabled") == 0
		if strings.HasPrefix(source, "aws:") && rapid.Bool().Draw(t, "bounded") {
			u.boundary = rapid.SampledFrom(names).Draw(t, "boundary")
		}
		s.users = append(s.users, u)
	}
	if people := len(s.users); strings.HasPrefix(source, "minio:") {
		for i, id := range some("accounts", min(3, len(s.users)*3), "SERVICEONE", "SERVICETWO", "app") {
			a := &oldUser{name: id, secret: fmt.Sprintf("Service-%s-%d", source, i), parent: rapid.SampledFrom(s.users[:people]).Draw(t, "parent")}
			if rapid.Bool().Draw(t, "narrowed") {
				a.boundary = rapid.SampledFrom(names).Draw(t, "own policy")
			}
			s.users = append(s.users, a)
		}
	}
	return s
}

func policyText(rules []rule) map[string]any {
	return map[string]any{"Version": "2012-10-17", "Statement": rules}
}

// minio writes a site as MinIO exports it.
func (s *oldSite) minio(t *rapid.T) []byte {
	type object = map[string]any
	policies, users, groups, accounts, ofUsers, ofGroups := object{}, object{}, object{}, object{}, object{}, object{}
	for name, rules := range s.policies {
		policies[name] = policyText(rules)
	}
	status := map[bool]string{false: "enabled", true: "disabled"}
	members := map[string][]string{}
	for _, u := range s.users {
		if u.parent != nil {
			a := object{"parent": u.parent.name, "accessKey": u.name, "secretKey": u.secret, "status": "on", "sessionPolicy": nil}
			if u.boundary != "" {
				a["sessionPolicy"] = policyText(s.policies[u.boundary])
			}
			accounts[u.name] = a
			continue
		}
		users[u.name] = object{"secretKey": u.secret, "status": status[u.disabled]}
		ofUsers[u.name] = object{"policy": strings.Join(u.policies, ",")}
		for _, g := range u.groups {
			members[g] = append(members[g], u.name)
		}
	}
	for name, g := range s.groups {
		groups[name] = object{"status": status[g.disabled], "members": members[name]}
		ofGroups[name] = object{"policy": strings.Join(g.policies, ",")}
	}
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for name, content := range map[string]object{"policies": policies, "users": users, "groups": groups, "svcaccts": accounts, "user_mappings": ofUsers, "group_mappings": ofGroups} {
		f, err := z.Create("site/iam-assets/" + name + ".json")
		if err == nil {
			err = json.NewEncoder(f).Encode(content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	z.Close()
	return out.Bytes()
}

// aws writes a site as AWS describes an account.
func (s *oldSite) aws(t *rapid.T) []byte {
	type object = map[string]any
	account := strings.TrimPrefix(s.source, "aws:")
	held := func(arns []string) (list []object) {
		for _, arn := range arns {
			list = append(list, object{"PolicyName": urlpath.Base(arn), "PolicyArn": arn})
		}
		return list
	}
	var policies, users, groups []object
	for arn, rules := range s.policies {
		policies = append(policies, object{"PolicyName": urlpath.Base(arn), "Arn": arn, "Path": strings.TrimPrefix(urlpath.Dir(string(iam.ARN(arn).Resource()))+"/", "policy"),
			"PolicyVersionList": []object{{"Document": policyText(rules), "VersionId": "v1", "IsDefaultVersion": true}}})
	}
	for name, g := range s.groups {
		groups = append(groups, object{"GroupName": name, "Path": "/", "Arn": "arn:aws:iam::" + account + ":group/" + name, "AttachedManagedPolicies": held(g.policies)})
	}
	for _, u := range s.users {
		one := object{"UserName": u.name, "Path": "/", "Arn": "arn:aws:iam::" + account + ":user/" + u.name, "GroupList": u.groups, "AttachedManagedPolicies": held(u.policies)}
		if u.boundary != "" {
			one["PermissionsBoundary"] = object{"PermissionsBoundaryArn": u.boundary}
		}
		users = append(users, one)
	}
	text, err := json.Marshal(object{"UserDetailList": users, "GroupDetailList": groups, "Policies": policies})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// takeOver imports a site, without what cannot be.
func (w *world) takeOver(t *rapid.T, s *oldSite) {
	var r *migrate.Result
	var err error
	if strings.HasPrefix(s.source, "minio:") {
		r, err = migrate.MinIO(s.minio(t))
	} else {
		r, err = migrate.AWS(s.aws(t), account)
	}
	if err != nil {
		t.Fatal(err)
	}
	in := portable.Import{AllowAdministrators: true, Document: r.Document, DryRun: true}
	in.Source = s.source
	for range 5 {
		plan, a := w.imports(in)
		if a.status != 200 {
			t.Fatal(a.body)
		}
		gone := map[[2]string]bool{}
		for _, i := range plan.Items {
			if i.Action == portable.Refuse {
				gone[[2]string{i.Kind, i.Name}] = true
			}
		}
		if len(gone) == 0 {
			break
		}
		in.Document = in.Without(gone)
	}
	in.DryRun = false
	if _, a := w.imports(in); a.status != 200 {
		t.Fatal(a.body)
	}
}

// questions are asked of everybody, before and after.
var questions = [][2]string{
	{"s3:GetObject", "arn:aws:s3:::reports/a"}, {"s3:PutObject", "arn:aws:s3:::reports/a"}, {"s3:DeleteObject", "arn:aws:s3:::other/b"},
	{"s3:GetObject", "arn:aws:s3:::home/lena/x"}, {"s3:GetObject", "arn:aws:s3:::home/Lena/x"}, {"s3:PutObject", "arn:aws:s3:::home/app/x"},
	{"iam:CreateUser", home + "user/x"}, {"iam:ListUsers", "*"}, {"iam:AttachUserPolicy", home + "user/lena"}, {"sts:AssumeRole", home + "role/x"},
	{"doorward:Export", "*"}, {"doorward:CreateServiceAccount", home + "user/lena"},
}

// mayHere answers a question for an identity of the store.
func (w *world) mayHere(who *authz.Identity, q [2]string) bool {
	if who == nil || who.Refused(iam.At(w.now())) != authz.NoFault {
		return false
	}
	ctx := &authz.Context{}
	who.Describe(ctx)
	return authz.Reference(who.Policies, &authz.Request{Principal: who.Principal, Action: q[0], Resource: q[1], ResourceAccount: account, Context: ctx}).Allowed()
}

// whoIs returns the identity that somebody of a site has here, nil if there is none.
func (w *world) whoIs(s *oldSite, u *oldUser) *authz.Identity {
	view := w.store.View()
	if strings.HasPrefix(s.source, "aws:") {
		if here, ok := view.User(account, u.name); ok && here.Origin == s.source {
			who, _ := authz.ResolveRef(view, here.Ref())
			return who
		}
		return nil
	}
	key, ok := view.AccessKey(iam.AccessKeyID(u.name))
	if !ok {
		return nil
	}
	secret, err := w.store.OpenSecret(key.ID, key.Secret)
	if err != nil || string(secret) != u.secret {
		return nil
	}
	who, _ := authz.Resolve(view, key.ID)
	return who
}

// TestNobodyMayMoreAfterAnImport takes over random sites, one after the other, into a store
// that has identities of its own. Names clash in every way that is known. Nobody may do
// anything that they might not do before, in the terms of the system that they come from.
func TestNobodyMayMoreAfterAnImport(t *testing.T) {
	tier.CI(t)
	checks(t, "100")
	allowed := 0
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		defer w.http.Close()
		own := []string{"admin", "lena", "operator"}
		if rapid.IntRange(0, 3).Draw(rt, "with a group") == 0 {
			w.must(w.root, "CreateGroup", "GroupName", "staff")
			w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", home+"policy/readwrite")
		}
		if rapid.IntRange(0, 3).Draw(rt, "with a policy") == 0 {
			w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:* iam:*", "*"))
		}
		own = rapid.SliceOfNDistinct(rapid.SampledFrom(own), 0, 3, rapid.ID[string]).Draw(rt, "own")
		mayOwn := map[string][]bool{}
		ask := func(name string) (answers []bool) {
			who, _ := authz.ResolveRef(w.store.View(), iam.Ref{Account: account, Kind: iam.KindUser, Name: name})
			for _, q := range questions {
				answers = append(answers, w.mayHere(who, q))
			}
			return answers
		}
		for _, name := range own {
			w.user(name, allow(rapid.SampledFrom([]string{"*", "s3:GetObject"}).Draw(rt, "rights"), "*"))
			mayOwn[name] = ask(name)
		}
		var sites []*oldSite
		for _, source := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"minio:eu", "minio:us", "aws:123456789012", "aws:210987654321"}), 1, 3, rapid.ID[string]).Draw(rt, "sources") {
			s := drawSite(rt, source)
			sites = append(sites, s)
			w.takeOver(rt, s)
		}
		for _, s := range sites {
			for _, u := range s.users {
				who := w.whoIs(s, u)
				for _, q := range questions {
					if !w.mayHere(who, q) {
						continue
					}
					allowed++
					if !s.may(u, q[0], q[1]) {
						rt.Fatalf("%s of %s may %s on %s, and might not before", u.name, s.source, q[0], q[1])
					}
				}
			}
		}
		for name, before := range mayOwn {
			if after := ask(name); !slices.Equal(before, after) {
				rt.Fatalf("%s of the store: %v\nbefore: %v", name, after, before)
			}
		}
	})
	if allowed < 100 {
		t.Errorf("only %d questions were answered with yes", allowed)
	}
}
