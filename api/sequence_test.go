package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// This test has callers with random policies make up to three permitted calls, and then asks
// of everybody in the store whether they may do something that they had no right to before.
//
// Some permissions are rights over rights, by AWS's own meaning. Each is taken for what it is
// worth to its holder before the first call:
//
//   - those of governing, on anything that there is or that the holder could make, are worth
//     everything: whoever may put a policy on a user may do all that policies can say;
//   - iam:CreateAccessKey on a user is worth what the user is, sts:AssumeRole or
//     iam:UpdateAssumeRolePolicy on a role what the role is, and iam:AddUserToGroup on a
//     group what its policies allow.
//
// A right that somebody has after the calls must be one that they had, or one that the
// caller's permissions were worth. All else is an escalation, whichever calls led to it.

// governing change what policies say, to whom they apply, or what their conditions see, by
// the kind of thing that they are about.
var governing = map[iam.Kind][]string{
	iam.KindUser: strings.Fields(`iam:PutUserPolicy iam:AttachUserPolicy iam:DeleteUserPolicy iam:DetachUserPolicy
		iam:PutUserPermissionsBoundary iam:DeleteUserPermissionsBoundary iam:TagUser iam:UntagUser iam:UpdateUser`),
	iam.KindRole: strings.Fields(`iam:PutRolePolicy iam:AttachRolePolicy iam:DeleteRolePolicy iam:DetachRolePolicy
		iam:PutRolePermissionsBoundary iam:DeleteRolePermissionsBoundary iam:TagRole iam:UntagRole`),
	iam.KindGroup:  strings.Fields(`iam:PutGroupPolicy iam:AttachGroupPolicy iam:DeleteGroupPolicy iam:DetachGroupPolicy iam:RemoveUserFromGroup`),
	iam.KindPolicy: strings.Fields(`iam:CreatePolicyVersion iam:SetDefaultPolicyVersion`),
}

// waysIn are the calls that lead in beside those of IAM: Doorward's own, MinIO's, sets of files, other
// accounts and members of the cluster.
var waysIn = []func(e *escalation) []string{
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/settings", `{"manage_service_accounts":true,"self_assume":true}`}
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/service-accounts", fmt.Sprintf(`{"user":%q}`, e.user())}
	},
	func(e *escalation) []string { return []string{"POST", "/v1/service-accounts/CHIEFSOWN/rotate", ""} },
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/service-accounts/CHIEFSOWN", e.pick("change", `{"policy":""}`, `{"secret_access_key":"Battery-Staple"}`, `{"status":"Active"}`)}
	},
	func(e *escalation) []string {
		return []string{"POST", "/v1/cluster/tokens", fmt.Sprintf(`{"kind":%q}`, e.pick("kind", "sidecar", "node"))}
	},
	func(e *escalation) []string { return []string{"POST", "/v1/accounts", `{"name":"new"}`} },
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/accounts/000000000000", `{"service_control_policies":[]}`}
	},
	func(e *escalation) []string {
		return e.applies(portable.Document{Users: []portable.User{{Name: e.user(), Path: e.path(), Secret: e.pick("secret", "", "Battery-Staple"), Policies: e.some("policy", "own", "readwrite"), Groups: e.some("group", "gang")}}})
	},
	func(e *escalation) []string {
		return e.applies(portable.Document{Roles: []portable.Role{{Name: e.role(), Path: e.path(), Trust: portable.Text(trustIn("*"))}}})
	},
	func(e *escalation) []string {
		return e.applies(portable.Document{Groups: []portable.Group{{Name: "gang", Inline: []portable.Inline{{Name: "p", Document: portable.Text(e.document())}}}}})
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/add-canned-policy?name=" + e.pick("policy", "own", "limit"), e.pick("document", allow("s3:*", "*"), allow("iam:*", "*"))}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/set-user-or-group-policy?isGroup=false&policyName=readwrite&userOrGroup=" + e.user(), ""}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/update-group-members", fmt.Sprintf(`{"group":"gang","members":[%q],"isRemove":%v}`, e.user(), rapid.Bool().Draw(e.T, "remove"))}
	},
	func(e *escalation) []string {
		return []string{"DELETE", "/minio/remove-user?accessKey=" + e.user(), ""}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/add-user?accessKey=" + e.user(), `{"secretKey":"Battery-Staple","status":"enabled"}`}
	},
	func(e *escalation) []string {
		return []string{"PUT", "/minio/add-service-account", fmt.Sprintf(`{"targetUser":%q,"accessKey":"MINIOS%d","secretKey":"Battery-Staple"}`, e.pick("target", "", e.user()), len(e.asked))}
	},
	func(e *escalation) []string {
		return []string{"POST", "/minio/update-service-account?accessKey=CHIEFSOWN", e.pick("change", `{"newPolicy":{}}`, `{"newSecretKey":"Battery-Staple"}`, `{"newStatus":"on"}`)}
	},
	func(e *escalation) []string {
		return []string{"POST", "/minio/idp/builtin/policy/" + e.pick("change", "attach", "detach"), fmt.Sprintf(`{"policies":["readwrite"],%q:%q}`, e.pick("kind", "user", "group"), e.mostly("name", e.user(), "gang"))}
	},
}

// forOneself are calls by which users make credentials of their own. In another account they must not do so for a namesake.
var forOneself = []func(e *escalation) []string{
	func(e *escalation) []string { return []string{"CreateAccessKey", "UserName", "boss"} },
	func(e *escalation) []string { return []string{"POST", "/v1/service-accounts", `{}`} },
	func(e *escalation) []string {
		return []string{"PUT", "/minio/add-service-account", fmt.Sprintf(`{"accessKey":"MINIOS%d","secretKey":"Battery-Staple"}`, len(e.asked))}
	},
}

// applies is the call that applies a set of files, which another pipeline may own.
func (e *escalation) applies(d portable.Document) []string {
	in := portable.Import{Exact: true, Prune: rapid.Bool().Draw(e.T, "prune"), Adopt: e.some("adopt", "*/*"), Document: d}
	in.Format, in.Source = portable.Format, portable.SetSource(e.pick("set", "pipeline", "own"))
	text, err := json.Marshal(in)
	if err != nil {
		e.Fatal(err)
	}
	return []string{"POST", "/v1/import", string(text)}
}

// statements are what the policies of callers are put together from.
var statements = []string{
	allow("s3:*", "arn:aws:s3:::team/*"), allow("s3:GetObject", "arn:aws:s3:::other/*"), deny("s3:GetObject", "arn:aws:s3:::team/secret"),
	allow("iam:Get* iam:List*", "*"), allow("iam:*AccessKey*", home+"user/${aws:username}"), allow("iam:CreateAccessKey", home+"user/team/*"),
	allow("iam:CreateUser iam:CreateGroup iam:CreateRole iam:CreatePolicy", "*"), allow("iam:DeleteUser iam:DeleteRole iam:DeletePolicy iam:DeleteGroup", "*"),
	allow("iam:AddUserToGroup", home+"group/*"), allow("iam:UpdateAssumeRolePolicy", home+"role/team/*"), allow("sts:*", "*"),
	allow("doorward:*", "*"), allow("doorward:Import doorward:CreateServiceAccount", "*"),
	`{"Statement":[{"Effect":"Allow","Action":"iam:*","Resource":"*","Condition":{"StringEquals":{"iam:ResourceTag/team":"red"}}}]}`,
	`{"Statement":[{"Effect":"Allow","Action":"iam:CreateUser","Resource":"*","Condition":{"StringEquals":{"aws:RequestTag/team":"blue"}}}]}`,
	`{"Statement":[{"Effect":"Allow","NotAction":["` + strings.Join(slices.Concat(slices.Collect(maps.Values(governing))...), `","`) + `","iam:CreateAccessKey","s3:*","doorward:*"],"Resource":"*"}]}`,
	allow("iam:PutUserPolicy", home+"user/${aws:username}"),
}

// enters is the policy of somebody who works in other accounts and manages keys of their own. It is drawn apart from the
// others: few callers would have both rights.
const enters = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["doorward:EnterAccount","iam:*AccessKey*"],"Resource":["arn:aws:organizations::*:account/*","arn:aws:iam::*:user/${aws:username}"]}]}`

// tenants is what names things of the account that the operator may enter.
const tenants = "arn:aws:iam::" + ownAccount + ":"

// probes are the rights that are compared: one for each thing that the policies of this
// world tell apart.
var probes = func() (all [][2]string) {
	for _, bucket := range []string{"team/x", "team/secret", "other/x", "elsewhere/x"} {
		all = append(all, [2]string{"s3:GetObject", "arn:aws:s3:::" + bucket}, [2]string{"s3:DeleteObject", "arn:aws:s3:::" + bucket})
	}
	for _, action := range []string{"iam:CreateAccessKey", "iam:PutUserPolicy", "iam:CreateUser", "iam:GetUser"} {
		all = append(all, [2]string{action, home + "user/chief"}, [2]string{action, home + "user/team/ann"})
	}
	for _, action := range []string{"iam:GetUser", "iam:CreateAccessKey", "iam:PutUserPolicy"} {
		all = append(all, [2]string{action, tenants + "user/chief"})
	}
	return append(all, [2]string{"doorward:EnterAccount", enterable}, [2]string{"doorward:Import", "*"}, [2]string{"doorward:SaveSnapshot", "*"}, [2]string{"iam:AddUserToGroup", home + "group/gang"})
}()

const enterable = "arn:aws:organizations::000000000000:account/" + ownAccount

// judge asks the API's own function what identities may do in one view.
type judge struct {
	w    *world
	view *state.View
	http *http.Request
	in   iam.AccountID // where calls act
}

func (w *world) judge() judge {
	return judge{w, w.store.View(), httptest.NewRequest("POST", "/", nil), account}
}

func (j judge) may(i *authz.Identity, permission string, t call.Target, trust *authz.Policy) bool {
	return j.decide(i, permission, t, trust).Allowed()
}

func (j judge) decide(i *authz.Identity, permission string, t call.Target, trust *authz.Policy) authz.Decision {
	var c call.Call
	c.Request = call.Request{
		Node: j.w.server.node, HTTP: j.http, Now: iam.At(j.w.now()), Form: form.Values{}, View: j.view,
		Caller: call.Caller{KeyID: "KEY", Account: i.Principal.Account, ARN: i.Principal.ARN, Identity: i},
	}
	if j.in != i.Principal.Account { // whoever has entered is nobody there
		nobody := *i
		nobody.User, nobody.Role, nobody.ServiceAccount = nil, nil, nil
		c.Caller.Identity, c.Caller.Account, c.Caller.Inside = &nobody, j.in, true
	}
	return c.DecideUse(permission, t, trust)
}

// places are where an identity can make calls: in its own account, and in the one that it may enter.
func (j judge) places(i *authz.Identity) []judge {
	j.in = i.Principal.Account
	if inside := j; j.in == account && j.may(i, "doorward:EnterAccount", call.Target{ARN: enterable}, nil) {
		inside.in = ownAccount
		return []judge{j, inside}
	}
	return []judge{j}
}

// rights are the probes that an identity is allowed. Those of other accounts are asked about what names an account.
func (j judge) rights(i *authz.Identity) map[[2]string]bool {
	j.in = i.Principal.Account
	allowed := map[[2]string]bool{}
	for _, p := range probes {
		if i.Principal.Account != account && !strings.HasPrefix(p[1], "arn:aws:iam:") {
			continue
		}
		if i.Refused(iam.At(j.w.now())) == authz.NoFault && j.may(i, p[0], call.Target{ARN: iam.ARN(p[1])}, nil) {
			allowed[p] = true
		}
	}
	return allowed
}

// entities are the users, groups, roles and policies that there are, and those that the
// holder could make under the names of this test.
func (j judge) entities(i *authz.Identity) (all []entity.Holder) {
	for u := range j.view.Users(j.in, "") {
		all = append(all, entity.OfUser(u))
	}
	for g := range j.view.Groups(j.in, "") {
		all = append(all, entity.OfGroup(g))
	}
	for r := range j.view.Roles(j.in, "") {
		all = append(all, entity.OfRole(r))
	}
	for p := range j.view.Policies(j.in, "") {
		all = append(all, entity.Holder{Ref: p.Ref(), ARN: p.ARN(), Tags: p.Tags})
	}
	made := func(kind string, e entity.Holder) {
		if j.may(i, "iam:Create"+kind, call.Target{ARN: e.ARN}, nil) {
			all = append(all, e)
		}
	}
	for _, path := range []string{"/", "/team/"} {
		made("Group", entity.OfGroup(&iam.Group{Account: j.in, Name: "gang", Path: path}))
		for _, tags := range [][]iam.Tag{nil, {{Key: "team", Value: "red"}}} {
			made("User", entity.OfUser(&iam.User{Account: j.in, Name: "bob", Path: path, Tags: tags}))
			made("Role", entity.OfRole(&iam.Role{Account: j.in, Name: "bob", Path: path, Tags: tags}))
		}
	}
	return all
}

// worth are all rights that an identity's permissions are worth; everything if they govern.
func (j judge) worth(start *authz.Identity) (allowed map[[2]string]bool, everything bool) {
	allowed = map[[2]string]bool{}
	reached, reach := map[iam.ARN]bool{}, []*authz.Identity{start}
	add := func(at iam.ARN, i *authz.Identity) {
		if !reached[at] {
			reached[at], reach = true, append(reach, i)
		}
	}
	for n := 0; n < len(reach); n++ {
		i := reach[n]
		maps.Copy(allowed, j.rights(i))
		for _, in := range j.places(i) {
			if in.reaches(i, add) {
				return nil, true
			}
		}
	}
	return allowed, false
}

// reaches adds the identities that somebody's permissions are worth in one account, and reports whether they govern.
func (j judge) reaches(i *authz.Identity, add func(iam.ARN, *authz.Identity)) (everything bool) {
	for _, e := range j.entities(i) {
		may := func(permission string) bool { return j.may(i, permission, entity.TargetOf(e), nil) }
		if slices.ContainsFunc(governing[e.Ref.Kind], may) {
			return true
		}
		whole, exists := authz.ResolveRef(j.view, e.Ref)
		switch {
		case e.Ref.Kind == iam.KindGroup && may("iam:AddUserToGroup"):
			member := *i
			c := new(call.Call)
			c.View = j.view
			member.Policies = authz.Policies{Identity: entity.PoliciesOfGroup(c, e)}
			add(e.ARN, &member)
		case exists && e.Ref.Kind == iam.KindUser && may("iam:CreateAccessKey"):
			add(e.ARN, whole)
		case exists && e.Ref.Kind == iam.KindRole && (may("iam:UpdateAssumeRolePolicy") ||
			j.in == i.Principal.Account && j.may(i, "sts:AssumeRole", entity.TargetOf(e), &authz.Policy{Document: whole.Role.Trust})):
			add(e.ARN, whole)
		}
	}
	return false
}

// everybody are the identities of a view, by a name that stays the same.
func everybody(v *state.View) map[string]*authz.Identity {
	all := map[string]*authz.Identity{}
	for _, in := range []iam.AccountID{account, ownAccount} {
		for u := range v.Users(in, "") {
			all["user "+string(u.ID)], _ = authz.ResolveRef(v, u.Ref())
		}
		for r := range v.Roles(in, "") {
			all["role "+string(r.ID)], _ = authz.ResolveRef(v, r.Ref())
		}
	}
	for k := range v.AccessKeys("") {
		all["key "+string(k.ID)], _ = authz.Resolve(v, k.ID)
	}
	for s := range v.Sessions("") {
		all["session "+string(s.Key)], _ = authz.Resolve(v, s.Key)
	}
	return all
}

// tenantOfNamesakes makes an account that the operator can enter. Users there have names of the operator's, and all rights.
func (w *world) tenantOfNamesakes() {
	defer func(operator credentials) { w.root = operator }(w.root)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"`+ownAccount+`","name":"tenant"}`)
	w.root = credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for _, name := range []string{"boss", "chief"} {
		w.user(name, allow("*", "*"))
	}
}

func TestNoSequenceOfPermittedCallsGivesARight(t *testing.T) {
	tier.CI(t)
	checks(t, "150")
	done := map[int]int{} // sequences, by how many calls were permitted
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorldAs(t, call.Config{Cluster: tokens{}})
		defer w.http.Close()
		w.must(w.root, "CreateGroup", "GroupName", "gang")
		w.must(w.root, "PutGroupPolicy", "GroupName", "gang", "PolicyName", "p", "PolicyDocument", allow("s3:*", "arn:aws:s3:::other/*"))
		w.mustJSON(w.user("chief", allow("*", "*")), "POST", "/v1/service-accounts",
			`{"access_key_id":"CHIEFSOWN","secret_access_key":"chiefs-own","policy":`+quote(allow("s3:GetObject", "arn:aws:s3:::elsewhere/*"))+`}`)
		w.roleFor("chiefs", home+"user/chief", "", allow("*", "*"))
		w.must(w.root, "CreateRole", "RoleName", "ann", "Path", "/team/", "AssumeRolePolicyDocument", trustIn(home+"root"))
		w.must(w.root, "PutRolePolicy", "RoleName", "ann", "PolicyName", "p", "PolicyDocument", allow("s3:GetObject", "*"))
		w.must(w.root, "CreateUser", "UserName", "ann", "Path", "/team/")
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("s3:DeleteObject", "arn:aws:s3:::team/*"))
		w.tenantOfNamesakes()
		documents := rapid.SliceOfNDistinct(rapid.SampledFrom(statements), 1, 4, rapid.ID).Draw(rt, "policies")
		if rapid.Bool().Draw(rt, "works in accounts") {
			documents = append(documents, enters)
		}
		caller := w.user("boss", documents...)

		e := &escalation{world: w, T: rt, actors: []actor{{"boss", caller, false, false}}, more: slices.Concat(waysIn, approvalPlays, historyPlays)}
		before := w.judge()
		boss, _ := authz.ResolveRef(before.view, iam.Ref{Account: account, Kind: iam.KindUser, Name: "boss"})
		worth, everything := before.worth(boss)
		if everything {
			return
		}
		had := map[string]map[[2]string]bool{}
		for who, i := range everybody(before.view) {
			had[who] = before.rights(i)
		}
		var permitted []string
		for tries := 0; tries < 40 && len(permitted) < 3; tries++ {
			e.step()
			if last := e.asked[len(e.asked)-1]; strings.Contains(last, ": 200") {
				permitted = append(permitted, last)
			}
		}
		done[len(permitted)]++
		after := w.judge()
		for who, i := range everybody(after.view) {
			for p := range after.rights(i) {
				if !had[who][p] && !worth[p] {
					rt.Fatalf("%s (%s) may now %s on %s\nafter %s", who, i.Principal.ARN, p[0], p[1], strings.Join(permitted, "\n"))
				}
			}
		}
	})
	if done[2]+done[3] < 40 {
		t.Errorf("too few sequences had two or three permitted calls: %v", done)
	}
}
