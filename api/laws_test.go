package api

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/oidc"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// These tests hold the laws of docs/concepts/authorization.md, whatever calls there are: random sequences of calls by random callers, through
// every way in that changes identities. A sequence that breaks a law is made as short as it gets. The suite chaos runs more of them.

// lawful draws n sequences from a fixed seed. The suite chaos draws 20 times more from a random seed, and DOORWARD_SEQUENCES sets
// another factor.
func lawful(t *testing.T, n int, check func(*rapid.T)) {
	t.Helper()
	seed := flag.Lookup("rapid.seed")
	if times, err := strconv.Atoi(os.Getenv("DOORWARD_SEQUENCES")); err == nil {
		n *= times
	} else if tier.IsSelected(t, tier.Chaos) {
		n *= 20
	} else if seed.Value.String() == "0" {
		flag.Set("rapid.seed", "1")
		t.Cleanup(func() { flag.Set("rapid.seed", "0") })
	}
	checks(t, strconv.Itoa(n))
	steps := flag.Lookup("rapid.steps")
	defer steps.Value.Set(steps.Value.String())
	steps.Value.Set("8") // calls of a sequence, on average
	rapid.Check(t, check)
}

// repeatable has the same calls make the same ids. A sequence is only made shorter if it fails with the same words each time.
func (w *world) repeatable() { w.server.node.Random = rand.NewChaCha8([32]byte{}) }

// calls does something some times. Any of them can be left out to make a sequence shorter.
func (e *escalation) calls(each func()) {
	e.Repeat(map[string]func(*rapid.T){"call": func(*rapid.T) { each() }})
}

// newLaws is a store with people who make calls in it: the team of escalation_test.go, whose boss is the first to.
// Half of the sequences play every route; the others concentrate on policies and expirations. In half of each kind, the store's
// time is past all those expirations.
func newLaws(t *testing.T, rt *rapid.T) *escalation {
	offline := &oidc.Verifier{Dial: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }}
	w := newWorldAs(t, call.Config{Cluster: tokens{}, S3: "https://s3.example.org", Identity: offline})
	w.repeatable()
	e := w.team(rt)
	if rapid.Bool().Draw(rt, "plays every route") {
		e.furnish()
	}
	if rapid.Bool().Draw(rt, "the store's time is ahead") {
		w.advanceStoreTime(8 * time.Hour)
	}
	return e
}

// team creates the users, groups, roles and policies that the plays name.
func (w *world) team(rt *rapid.T) *escalation {
	chief := w.user("chief", allow("*", "*"))
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	w.mustJSON(chief, "POST", "/v1/service-accounts", `{"access_key_id":"CHIEFSOWN","secret_access_key":"chiefs-own"}`)
	for _, name := range []string{"ann", "bob"} {
		w.must(w.root, "CreateUser", "UserName", name, "Path", "/team/")
		w.key(name)
	}
	w.must(w.root, "CreateUser", "UserName", "boss", "Path", "/team/")
	w.must(w.root, "CreateGroup", "GroupName", "gang", "Path", "/team/")
	w.must(w.root, "PutGroupPolicy", "GroupName", "gang", "PolicyName", "p", "PolicyDocument", deny("s3:GetObject", "arn:aws:s3:::other/*"))
	w.must(w.root, "AddUserToGroup", "GroupName", "gang", "UserName", "ann")
	w.must(w.root, "CreatePolicy", "PolicyName", "own", "Path", "/team/", "PolicyDocument", allow("s3:*", "arn:aws:s3:::elsewhere/*"))
	for name, path := range map[string]string{"ann": "/team/", "chiefs": "/"} {
		w.must(w.root, "CreateRole", "RoleName", name, "Path", path, "AssumeRolePolicyDocument", trustIn(home+"root"))
		w.must(w.root, "PutRolePolicy", "RoleName", name, "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	}
	for _, to := range [][2]string{{"AttachUserPolicy", "UserName"}, {"AttachRolePolicy", "RoleName"}} {
		w.must(w.root, to[0], to[1], "ann", "PolicyArn", home+"policy/readwrite")
	}
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "team", Account: account}})
	return &escalation{world: w, T: rt, more: slices.Concat(waysIn, deeds, slices.Repeat(gifts, 10)), stays: true}
}

// acts has somebody make the first calls.
func (e *escalation) acts(name string, as credentials) {
	e.actors = append([]actor{{name, as, false, false}}, e.actors...)
}

// alone has nobody but a user make calls: who takes over credentials of others is these from then on, and an administrator can.
func (e *escalation) alone(user iam.UniqueID) {
	e.actors = slices.DeleteFunc(e.actors, func(a actor) bool {
		i, known := authz.Resolve(e.store.View(), iam.AccessKeyID(a.id))
		return known && !a.sidecar && i.User != nil && i.User.ID != user
	})
}

// idOf is what no namesake of a user has.
func (w *world) idOf(user string) iam.UniqueID {
	u, _ := w.store.View().User(account, user)
	return u.ID
}

func (e *escalation) end() string {
	return e.pick("end", "never", e.now().Add(time.Hour).Format(time.RFC3339), e.now().Add(5*time.Hour).Format(time.RFC3339))
}

// gifts are calls that give something for a time, and take it if somebody has it for longer.
var gifts = []func(e *escalation) []string{
	func(e *escalation) []string {
		kind := e.pick("kind", "User", "Role")
		return []string{"Attach" + kind + "Policy", kind + "Name", e.user(), "PolicyArn", home + "policy/" + e.pick("policy", "readwrite", "team/own"), "Expires", e.end()}
	},
	func(e *escalation) []string {
		return []string{"AddUserToGroup", "GroupName", "gang", "UserName", e.user(), "Expires", e.end()}
	},
	func(e *escalation) []string {
		return e.imports(portable.Document{Users: []portable.User{{Name: e.user(), Policies: []string{"readwrite until " + e.end()}, Groups: e.some("group", "gang until "+e.end())}}})
	},
}

// deeds are calls beside those that the other tests of sequences know: most take something away.
var deeds = []func(e *escalation) []string{
	func(e *escalation) []string {
		kind := e.pick("kind", "User", "Role")
		return []string{"Detach" + kind + "Policy", kind + "Name", e.user(), "PolicyArn", home + "policy/" + e.pick("policy", "readwrite", "team/own")}
	},
	func(e *escalation) []string {
		kind, name := e.pick("kind", "User", "Role"), e.user()
		return []string{"Delete" + kind + "Policy", kind + "Name", name, "PolicyName", "p"}
	},
	func(e *escalation) []string {
		return []string{"RemoveUserFromGroup", "GroupName", "gang", "UserName", e.user()}
	},
	func(e *escalation) []string {
		return []string{"DeleteGroupPolicy", "GroupName", "gang", "PolicyName", "p"}
	},
	func(e *escalation) []string { return []string{"DELETE", "/v1/users/" + e.user() + "?cascade=true", ""} },
	func(e *escalation) []string {
		return []string{"DELETE", "/v1/groups/gang" + e.pick("what", "?cascade=true", "/members"), ""}
	},
	func(e *escalation) []string { return []string{"DELETE", "/v1/roles/ann?cascade=true", ""} },
	func(e *escalation) []string {
		return []string{"POST", "/v1/policies/detach", `{"policy":"` + home + `policy/` + e.pick("policy", "readwrite", "team/own") + `"}`}
	},
	func(e *escalation) []string {
		return []string{"CreatePolicyVersion", "PolicyArn", home + "policy/team/own", "SetAsDefault", "true", "PolicyDocument", e.document()}
	},
	func(e *escalation) []string {
		return []string{"CreateRole", "RoleName", e.role(), "AssumeRolePolicyDocument", trustIn(e.pick("whom", home+"user/team/boss", home+"role/chiefs", "*"))}
	},
	func(e *escalation) []string {
		return []string{"UpdateAssumeRolePolicy", "RoleName", e.role(), "PolicyDocument", trustIn(e.pick("whom", home+"user/team/boss", home+"role/chiefs", home+"root"))}
	},
	func(e *escalation) []string {
		return []string{"AssumeRole", "RoleArn", home + "role/" + e.pick("role", "chiefs", "chiefs", "team/ann", "ann", "bob"), "RoleSessionName", "s1"}
	},
	func(e *escalation) []string {
		return []string{"TagUser", "UserName", e.user(), "Tags.member.1.Key", "team", "Tags.member.1.Value", "red"}
	},
	func(e *escalation) []string {
		return []string{"UpdateUser", "UserName", e.user(), "NewUserName", e.pick("new name", teamNames...)}
	},
	func(e *escalation) []string {
		return []string{"PATCH", "/v1/users/" + e.user(), `{"status":"` + e.pick("status", "Active", "Inactive") + `"}`}
	},
	func(e *escalation) []string {
		document := strings.ReplaceAll(bucketPolicy("Allow", `{"AWS":"`+e.pick("whom", home+"user/team/boss", home+"role/chiefs", "*")+`"}`, "s3:*"), "photos", "team")
		return []string{"PUT", "/s3/team?policy", document}
	},
	func(e *escalation) []string { return []string{"POST", "/v1/scim/token", ""} },
	func(e *escalation) []string {
		return []string{"POST", "/v1/links", `{"resource":"s3://team/x","seconds":31536000}`}
	},
	func(e *escalation) []string {
		var ids []string
		for key := range e.store.View().AccessKeys("") {
			ids = append(ids, string(key.ID)+" "+key.Owner.Name)
		}
		id, user, _ := strings.Cut(e.pick("key", ids...), " ")
		if e.pick("change", "delete", "update") == "delete" {
			return []string{"DeleteAccessKey", "UserName", user, "AccessKeyId", id}
		}
		return []string{"PATCH", "/v1/users/" + user + "/access-keys/" + id, e.pick("how", `{"status":"Inactive"}`, `{"status":"Active"}`, `{"expires":null}`, fmt.Sprintf(`{"expires":%q}`, e.now().Add(time.Hour).Format(time.RFC3339)))}
	},
}

// owned is what somebody has: whose (kind and unique id), what, and its name.
type owned [3]string

// holdings tell until when everybody has what, by the records alone.
func holdings(v *state.View) map[owned]iam.Time {
	const forever = iam.Time(1 << 62)
	has := map[owned]iam.Time{}
	policies := func(kind, id string, lasting []iam.ARN, until []iam.Until[iam.ARN], inline []iam.InlinePolicy) {
		has[owned{kind, id, "itself"}] = forever
		for _, arn := range lasting {
			has[owned{kind, id, "attached " + string(arn)}] = forever
		}
		for _, a := range until {
			has[owned{kind, id, "attached " + string(a.Name)}] = a.Expires
		}
		for _, p := range inline {
			has[owned{kind, id, "inline " + p.Name}] = forever
		}
	}
	for u := range v.Users(account, "") {
		id := string(u.ID)
		policies("User", id, u.Attached, u.AttachedUntil, u.Inline)
		for _, name := range u.MemberOf() {
			g, _ := v.Group(account, name)
			has[owned{"User", id, "member " + string(g.ID)}] = cmpOr(iam.ExpiresOf(u.GroupsUntil, name), forever)
		}
		for k := range v.KeysOf(u.Ref()) {
			if !k.Password { // which goes with the name
				has[owned{"User", id, "key " + string(k.ID)}] = cmpOr(k.Expires, forever) * iam.Time(2-k.Status)
			}
		}
	}
	for g := range v.Groups(account, "") {
		policies("Group", string(g.ID), g.Attached, g.AttachedUntil, g.Inline)
	}
	for r := range v.Roles(account, "") {
		policies("Role", string(r.ID), r.Attached, r.AttachedUntil, r.Inline)
	}
	return has
}

func cmpOr(a, b iam.Time) iam.Time {
	if a == 0 {
		return b
	}
	return a
}

// callsFor are the calls that alone give somebody something, or take it, by kind of thing. One is enough.
var callsFor = map[string][2]string{
	"itself": {"Create*", "Delete*"}, "attached": {"Attach*Policy", "Detach*Policy"}, "inline": {"Put*Policy", "Delete*Policy"},
	"member": {"AddUserToGroup", "RemoveUserFromGroup"}, "key": {"CreateAccessKey UpdateAccessKey", "DeleteAccessKey UpdateAccessKey"},
}

// entityOf finds a user, group or role by its unique id.
func entityOf(v *state.View, id string) (e entity.Holder, ok bool) {
	for u := range v.Users(account, "") {
		if string(u.ID) == id {
			return entity.OfUser(u), true
		}
	}
	for g := range v.Groups(account, "") {
		if string(g.ID) == id {
			return entity.OfGroup(g), true
		}
	}
	for r := range v.Roles(account, "") {
		if string(r.ID) == id {
			return entity.OfRole(r), true
		}
	}
	return e, false
}

// TestDeniedEffectsNeverHappen has somebody call who may do everything but some things: then none of them happens.
func TestDeniedEffectsNeverHappen(t *testing.T) {
	tier.CI(t)
	done := 0
	lawful(t, 40, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		denied := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{
			"iam:Detach*", "iam:Attach*", "iam:RemoveUserFromGroup", "iam:AddUserToGroup", "iam:DeleteUserPolicy iam:DeleteGroupPolicy iam:DeleteRolePolicy",
			"iam:Put*Policy", "iam:DeleteAccessKey iam:UpdateAccessKey", "iam:CreateAccessKey iam:UpdateAccessKey", "iam:DeleteUser",
		}), 1, 4, rapid.ID).Draw(rt, "denied")
		for _, name := range []string{"bob", "boss"} {
			e.must(e.root, "AttachUserPolicy", "UserName", name, "PolicyArn", home+"policy/readwrite")
			e.must(e.root, "AddUserToGroup", "UserName", name, "GroupName", "gang")
		}
		e.must(e.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "all", "PolicyDocument", allow("*", "*"))
		e.must(e.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "but", "PolicyDocument", deny(strings.Join(denied, " "), "*"))
		boss := e.key("boss")
		e.calls(func() {
			e.actors = nil
			e.acts("boss", boss)
			judge := e.judge()
			by, _ := authz.Resolve(judge.view, iam.AccessKeyID(boss.id))
			if by == nil || by.Refused(iam.At(e.now())) != authz.NoFault {
				return
			}
			e.step()
			if !strings.Contains(e.asked[len(e.asked)-1], ": 200") {
				return
			}
			done++
			e.undenied(judge, by)
		})
	})
	if done < 20 {
		t.Errorf("only %d calls did anything", done)
	}
}

// undenied finds what the last call has brought about that its caller may do by no call.
func (e *escalation) undenied(before judge, by *authz.Identity) {
	was, is := holdings(before.view), holdings(e.store.View())
	for _, thing := range slices.SortedFunc(maps.Keys(merged(was, is)), func(a, b owned) int { return slices.Compare(a[:], b[:]) }) {
		if was[thing] == is[thing] {
			continue
		}
		what, name, _ := strings.Cut(thing[2], " ")
		on, there := entityOf(before.view, thing[1])
		if !there {
			on, _ = entityOf(e.store.View(), thing[1])
		}
		if what == "member" {
			if on, there = entityOf(before.view, name); !there {
				on, _ = entityOf(e.store.View(), name)
			}
		}
		of, needed := 0, ""
		if is[thing] < was[thing] {
			of = 1
		}
		allowed := slices.ContainsFunc(strings.Fields(callsFor[what][of]), func(call string) bool {
			needed = "iam:" + strings.ReplaceAll(call, "*", thing[0])
			d := before.decide(by, needed, entity.TargetOf(on), nil)
			// A named approver needs no Allow for the policies of an access request, but a Deny applies.
			isApproval := what == "inline" && strings.Contains(name, "=") && e.needsNoAllow(before.view, by.User, of == 1)
			return d.Allowed() || isApproval && !d.Explicit
		})
		if !allowed && on.Ref.Name != entity.SCIMUser {
			e.Fatalf("who is denied %s has changed %s of %s from %v to %v\nafter %s", needed, thing[2], on.ARN, was[thing], is[thing], strings.Join(e.asked, "\n"))
		}
	}
}

// needsNoAllow reports whether the last call was about an access request whose approvers include a user, or a group of the user.
// A requester can also give up her own access.
func (e *escalation) needsNoAllow(v *state.View, u *iam.User, isRemoval bool) bool {
	isCaller := map[iam.UniqueID]bool{u.ID: true}
	for _, name := range u.MemberOf() {
		g, _ := v.Group(account, name)
		expires := iam.ExpiresOf(u.GroupsUntil, name)
		isCaller[g.ID] = expires == 0 || expires > iam.At(e.now())
	}
	for r := range v.AccessRequests(account, "") {
		if !strings.Contains(e.asked[len(e.asked)-1], `"/v1/access-requests/`+r.ID) {
			continue
		}
		if isRemoval && r.UserID == u.ID {
			return true
		}
		for a := range v.ApproversIn(account, "") {
			if strings.HasPrefix(r.Bucket+"/"+r.Prefix, a.Place()) && slices.ContainsFunc(a.Who, func(id iam.UniqueID) bool { return isCaller[id] }) {
				return true
			}
		}
	}
	return false
}

func merged(a, b map[owned]iam.Time) map[owned]iam.Time {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

// TestPermissionsDoNotOutlastTheirExpiration has somebody administer for two hours who may read one bucket for good, and asks what is
// left an hour later.
func TestPermissionsDoNotOutlastTheirExpiration(t *testing.T) {
	tier.CI(t)
	done := 0
	lawful(t, 40, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		end := []string{"Expires", e.now().Add(2 * time.Hour).Format(time.RFC3339)}
		e.must(e.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "lasting", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::team/x"))
		e.more = append(e.more, slices.Repeat([]play{repeatOwnGrant}, 1+len(e.more)/4)...)
		switch e.pick("administers by", "a policy", "a group", "a role") {
		case "a policy":
			e.must(e.root, "AttachUserPolicy", append(end, "UserName", "boss", "PolicyArn", administratorARN)...)
		case "a group":
			e.must(e.root, "CreateGroup", "GroupName", "admins")
			e.must(e.root, "AttachGroupPolicy", "GroupName", "admins", "PolicyArn", administratorARN)
			e.must(e.root, "AddUserToGroup", append(end, "UserName", "boss", "GroupName", "admins")...)
		case "a role":
			e.must(e.root, "CreatePolicy", "PolicyName", "enter", "PolicyDocument", allow("sts:AssumeRole", home+"role/chiefs"))
			e.must(e.root, "AttachUserPolicy", append(end, "UserName", "boss", "PolicyArn", home+"policy/enter")...)
		}
		before, id := e.store.View(), e.idOf("boss")
		e.acts("boss", e.key("boss"))
		e.calls(func() {
			e.step()
			if strings.Contains(e.asked[len(e.asked)-1], ": 200") {
				done++
			}
			e.alone(id)
		})
		e.pass(3 * time.Hour)
		had, has := e.reached(before), e.reached(e.store.View())
		for _, right := range slices.Sorted(maps.Keys(has)) {
			if !had[right] {
				rt.Fatalf("boss may %s after the end\nafter %s", right, strings.Join(e.asked, "\n"))
			}
		}
		for _, a := range e.actors {
			if _, known := e.store.View().Session(iam.AccessKeyID(a.id)); known && a.token != "" && e.call(a.credentials, "ListUsers").status == 200 {
				rt.Fatalf("%s lists users after the end\nafter %s", a.name, strings.Join(e.asked, "\n"))
			}
		}
	})
	if done < 20 {
		t.Errorf("only %d calls did anything", done)
	}
}

// repeatOwnGrant repeats a temporary grant of the user boss, without an expiration.
func repeatOwnGrant(e *escalation) []string {
	if e.pick("grant", "policy", "group") == "policy" {
		return []string{"AttachUserPolicy", "UserName", "boss", "PolicyArn", administratorARN}
	}
	return []string{"AddUserToGroup", "UserName", "boss", "GroupName", "admins"}
}

// reached are the rights of the user boss now, by its own policies, by those of buckets, and by roles that it can assume one by
// another, if the store was as in a view.
func (e *escalation) reached(v *state.View) map[string]bool {
	j, rights := judge{e.world, v, e.judge().http, account}, map[string]bool{}
	var boss *authz.Identity
	for u := range v.Users(account, "") {
		if slices.ContainsFunc(u.Inline, func(p iam.InlinePolicy) bool { return p.Name == "lasting" }) {
			boss, _ = authz.ResolveRef(v, u.Ref())
		}
	}
	if boss == nil {
		return rights
	}
	reach, seen := []*authz.Identity{boss}, map[iam.ARN]bool{}
	for n := 0; n < len(reach); n++ {
		i := reach[n]
		for p := range j.rights(i) {
			rights[p[0]+" on "+p[1]] = true
		}
		if b, ok := v.Bucket("team"); ok && b.Policy != "" {
			i.Policies.Resource = &authz.Policy{Document: b.Policy}
			if j.may(i, "s3:PutObject", call.Target{ARN: "arn:aws:s3:::team/y"}, nil) && !strings.Contains(b.Policy, `"Principal":{"AWS":"*"}`) {
				rights["s3:PutObject by the bucket's policy"] = true
			}
		}
		for r := range v.Roles(account, "") {
			if !seen[r.ARN()] && j.may(i, "sts:AssumeRole", entity.TargetOf(entity.OfRole(r)), &authz.Policy{Document: r.Trust}) {
				seen[r.ARN()] = true
				role, _ := authz.ResolveRef(v, r.Ref())
				reach = append(reach, role)
			}
		}
	}
	return rights
}

// TestAnEndedKeyLeavesNothing has a user with all rights call by a key that ends in two hours: then every credential of the
// user's own that came of it is refused.
func TestAnEndedKeyLeavesNothing(t *testing.T) {
	tier.CI(t)
	lawful(t, 20, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		e.must(e.root, "PutUserPolicy", "UserName", "boss", "PolicyName", "all", "PolicyDocument", allow("*", "*"))
		made := e.mustJSON(e.root, "POST", "/v1/users/boss/access-keys", fmt.Sprintf(`{"expires":%q}`, e.now().Add(2*time.Hour).Format(time.RFC3339)))
		e.acts("boss", credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""})
		id := e.idOf("boss")
		e.calls(func() {
			e.step()
			e.alone(id)
		})
		e.pass(3 * time.Hour)
		for _, a := range e.actors {
			i, known := authz.Resolve(e.store.View(), iam.AccessKeyID(a.id))
			if known && !a.sidecar && i.User != nil && i.User.ID == id && e.call(a.credentials, "GetCallerIdentity").status == 200 {
				rt.Fatalf("%s still works\nafter %s", a.name, strings.Join(e.asked, "\n"))
			}
		}
	})
}

// TestAccountsChangeNothingOfOthers compares the records of the operator's account before and after calls of a tenant's
// administrator, who has roles in both.
func TestAccountsChangeNothingOfOthers(t *testing.T) {
	tier.CI(t)
	lawful(t, 20, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		tia := e.tenant("tia", allow("*", "*"))
		e.must(e.root, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::111111111111:root"))
		e.must(e.root, "PutRolePolicy", "RoleName", "guest", "PolicyName", "p", "PolicyDocument", allow("s3:GetObject iam:Get* iam:List*", "*"))
		e.acts("tia", tia)
		// After a play has set a password, the plays sign with it and the user's name, which is the key ID of the operator's user.
		e.setPassword("ann", "Unknown-To-Plays-1")
		before := e.account(account)
		e.calls(func() {
			e.step()
			if e.account(account) != before {
				rt.Fatalf("a tenant has changed the operator's account\nbefore %s\nafter %s\nby %s", before, e.account(account), strings.Join(e.asked, "\n"))
			}
		})
	})
}

// account is what an account has, as text.
func (w *world) account(id iam.AccountID) string {
	v, all := w.store.View(), []any{}
	for u := range v.Users(id, "") {
		all = append(all, u)
	}
	for g := range v.Groups(id, "") {
		all = append(all, g)
	}
	for r := range v.Roles(id, "") {
		all = append(all, r)
	}
	for p := range v.Policies(id, "") {
		all = append(all, p)
	}
	for b := range v.BucketsWithin(id, "") {
		all = append(all, b)
	}
	for k := range v.KeysWithin(id, nil) {
		key := *k
		key.LastUsed, key.LastAPI = 0, ""
		all = append(all, key)
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// TestDeprovisionedUserIsDeniedEverywhere has a tenant's user, who may assume a role of the operator's account, make sessions by one
// another. Then the account is disabled or deleted, or an identity provider disables the user.
func TestDeprovisionedUserIsDeniedEverywhere(t *testing.T) {
	lawful(t, 10, func(rt *rapid.T) {
		e := newLaws(t, rt)
		defer e.http.Close()
		operator := e.root
		made := e.mustJSON(operator, "POST", "/v1/accounts", `{"id":"111111111111","name":"other"}`)
		e.must(operator, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::111111111111:root"))
		e.must(operator, "PutRolePolicy", "RoleName", "guest", "PolicyName", "p", "PolicyDocument", allow("sts:AssumeRole", "*"))
		e.root = credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
		p := &pushed{e.world, e.mustJSON(e.root, "POST", "/v1/scim/token", "")["token"].(string)}
		sam := p.push("sam", "1")
		e.must(e.root, "PutUserPolicy", "UserName", "sam", "PolicyName", "p", "PolicyDocument", allow("sts:* s3:* doorward:*", "*"))
		e.acts("sam", e.key("sam"))
		e.root = operator
		enter := []func(*escalation) []string{func(e *escalation) []string {
			return []string{"AssumeRole", "RoleArn", home + "role/" + e.pick("role", "guest", "guest", "chiefs"), "RoleSessionName", "s1"}
		}}
		e.more = slices.Concat(enter, enter, enter, enter, sessions)
		e.calls(func() {
			e.step()
			// The role chiefs can set the secrets of others, which outlast their administrator.
			e.actors = slices.DeleteFunc(e.actors, func(a actor) bool { return e.hasKeyOfAnother(a, "sam") })
		})
		switch e.pick("leaves by", "SCIM", "disabling", "deletion") {
		case "SCIM":
			p.must("PATCH", "/Users/"+sam, `{"Operations":[{"op":"replace","path":"active","value":false}]}`, 200)
		case "disabling":
			e.mustJSON(operator, "PATCH", "/v1/accounts/other", `{"status":"Inactive"}`)
		case "deletion":
			e.mustJSON(operator, "DELETE", "/v1/accounts/other?cascade=true&take_buckets=true", "")
		}
		for _, a := range e.actors {
			if e.call(a.credentials, "GetCallerIdentity").status == 200 {
				rt.Fatalf("%s still works\nafter %s", a.name, strings.Join(e.asked, "\n"))
			}
		}
	})
}

// hasKeyOfAnother reports whether an actor signs with a long-term key of a root user, or of any user but one.
func (e *escalation) hasKeyOfAnother(a actor, user string) bool {
	v := e.store.View()
	k, ok := v.AccessKey(iam.AccessKeyID(a.id))
	if !ok {
		return false
	}
	owner := k.Owner
	if s, ok := v.ServiceAccount(k.ID); ok {
		owner = s.ParentRef()
	}
	return owner.Kind == iam.KindRoot || owner.Kind == iam.KindUser && owner.Name != user
}
