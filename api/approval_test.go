package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/notify"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// askingWorld has zoe, who asks, and ann, who is named for the folder 2026/ of photos and may do nothing else.
func askingWorld(t *testing.T) (w *world, zoe, ann credentials) {
	w = newWorld(t)
	zoe, ann = w.user("zoe", allow("sts:AssumeRole", "*")), w.user("ann", allow("sts:AssumeRole", "*"))
	w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"photos","prefix":"2026/","users":["ann"]}`)
	return w, zoe, ann
}

const someReads = `{"resource":"s3://photos/2026/","access":["read"],"expires":"2999-01-31T12:00:00Z","reason":"the yearbook"}`

func (w *world) ask(c credentials, body string) string {
	w.t.Helper()
	return w.mustJSON(c, "POST", "/v1/access-requests", body)["id"].(string)
}

func TestAccessIsAskedForAndGiven(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	id := w.ask(zoe, someReads)
	if again := w.ask(zoe, someReads); again != id {
		t.Errorf("the same question is asked twice: %s, %s", id, again)
	}
	if seen := w.json(ann, "GET", "/v1/access-requests/"+id, "").body; !strings.Contains(seen, `"reason":"the yearbook"`) || !strings.Contains(seen, `"decidable":true`) {
		t.Errorf("who is named sees %s", seen)
	}
	if seen := w.json(ann, "GET", "/v1/access-requests?show=pending", "").body; !strings.Contains(seen, `"pending":1`) {
		t.Errorf("who is named has the list %s", seen)
	}
	given := w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{"expires":"2998-01-31T12:00:00Z","answer":"until then"}`)
	if given["status"] != "approved" || given["ends"] != "2998-01-31T12:00:00Z" || w.inlineOf("zoe") != "grant-read@photos+2026+="+id+" p0" {
		t.Errorf("zoe has %s after %v", w.inlineOf("zoe"), given)
	}
	if seen := w.json(zoe, "GET", "/v1/access-requests", "").body; !strings.Contains(seen, `"answer":"until then"`) || !strings.Contains(seen, "user/ann") {
		t.Errorf("zoe sees %s", seen)
	}
	w.want(w.json(ann, "POST", "/v1/access-requests/"+id+"/deny", `{}`), 400, "UnmodifiableEntity")
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+id, "")
	if strings.Contains(w.inlineOf("zoe"), "grant") {
		t.Errorf("after the end zoe has %s", w.inlineOf("zoe"))
	}
	denied := w.ask(zoe, someReads)
	w.mustJSON(ann, "POST", "/v1/access-requests/"+denied+"/deny", `{"answer":"no"}`)
	w.want(w.json(ann, "POST", "/v1/access-requests/"+denied+"/approve", `{}`), 400, "UnmodifiableEntity")
	withdrawn := w.ask(zoe, someReads)
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+withdrawn, "")
	w.want(w.json(ann, "POST", "/v1/access-requests/"+withdrawn+"/approve", `{}`), 400, "UnmodifiableEntity")
}

// TestAccessRequestGrantsNoMoreThanIntended has a row for each who could get more by a request than others meant to give.
func TestAccessRequestGrantsNoMoreThanIntended(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	const denied = "AccessDenied"
	narrow := sessionOf(w.must(zoe, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1", "Policy", allow("s3:*", "*")))
	key := w.mustJSON(zoe, "POST", "/v1/service-accounts", `{}`)
	service := credentials{key["access_key_id"].(string), key["secret_access_key"].(string), ""}
	silent := w.user("silent", deny("doorward:RequestAccess", "*"))
	for name, c := range map[string]credentials{"a session that a policy narrows": narrow, "a service account": service, "who is denied it": silent, "the root user": w.root} {
		if a := w.json(c, "POST", "/v1/access-requests", someReads); a.code != denied {
			t.Errorf("%s asks: %d %s", name, a.status, a.body)
		}
	}
	for _, wrong := range []string{
		`{"resource":"s3://*","access":["read"]}`, `{"resource":"s3://photos","access":["versions"]}`, `{"resource":"s3://photos","access":["administer"]}`, `{"resource":"s3://photos","access":[]}`,
		`{"resource":"arn:aws:s3:::photos","access":["read"]}`, `{"resource":"s3://photos","access":["read"],"expires":"1999-01-31T12:00:00Z"}`, `{"resource":"s3://photos","access":["read"],"user":"ann"}`,
	} {
		if a := w.json(zoe, "POST", "/v1/access-requests", wrong); a.status != 400 {
			t.Errorf("%s: %d %s", wrong, a.status, a.body)
		}
	}

	id := w.ask(zoe, someReads)
	approve := "/v1/access-requests/" + id + "/approve"
	bob := w.user("bob", allow("s3:*", "*"))
	annKey := w.mustJSON(ann, "POST", "/v1/service-accounts", `{}`)
	annService := credentials{annKey["access_key_id"].(string), annKey["secret_access_key"].(string), ""}
	annNarrow := sessionOf(w.must(ann, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1", "Policy", allow("*", "*")))
	for name, c := range map[string]credentials{"who asked": zoe, "who is not named": bob, "a service account of who is named": annService, "a session of who is named that a policy narrows": annNarrow} {
		if a := w.json(c, "POST", approve, `{}`); a.status != 403 && a.status != 404 {
			t.Errorf("%s agrees: %d %s", name, a.status, a.body)
		}
	}
	w.want(w.json(bob, "GET", "/v1/access-requests/"+id, ""), 404, "NoSuchEntity")
	w.want(w.json(bob, "DELETE", "/v1/access-requests/"+id, ""), 404, "NoSuchEntity")

	// The whole bucket is more than the folder that ann is named for, and another folder is not in it.
	for _, resource := range []string{"s3://photos", "s3://photos/20260/", "s3://videos/2026/"} {
		other := w.ask(zoe, `{"resource":"`+resource+`","access":["read"]}`)
		w.want(w.json(ann, "POST", "/v1/access-requests/"+other+"/approve", `{}`), 404, "NoSuchEntity")
	}
	inside := w.ask(zoe, `{"resource":"s3://photos/2026/05/","access":["read"]}`)
	w.mustJSON(ann, "POST", "/v1/access-requests/"+inside+"/approve", `{}`)

	// A Deny counts for who is named.
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "no", "PolicyDocument", deny("iam:PutUserPolicy", "*"))
	w.want(w.json(ann, "POST", approve, `{}`), 403, denied)
	w.must(w.root, "DeleteUserPolicy", "UserName", "ann", "PolicyName", "no")

	// A namesake of who was named is somebody else, and a request ends with its user.
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anna")
	namesake := w.user("ann")
	w.want(w.json(namesake, "POST", approve, `{}`), 404, "NoSuchEntity")
	w.must(w.root, "UpdateUser", "UserName", "zoe", "NewUserName", "zora")
	if listed := w.json(w.root, "GET", "/v1/access-requests", "").body; !strings.Contains(listed, `"user":"zora"`) || strings.Contains(listed, `"user":"zoe"`) {
		t.Errorf("after the user was renamed: %s", listed)
	}
	w.json(w.root, "DELETE", "/v1/users/zora?cascade=true", "")
	w.want(w.json(w.root, "POST", approve, `{}`), 404, "NoSuchEntity")
}

// TestNoUserApprovesTheirOwnRequest has a user who is an approver in every way. Other approvers decide the request, whatever
// permissions its user has.
func TestNoUserApprovesTheirOwnRequest(t *testing.T) {
	t.Parallel()
	w, _, ann := askingWorld(t)
	clerk := w.user("clerk", allow("*", "*"))
	w.roleFor("keepers", home+"root", "", allow("*", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "editors")
	for _, name := range []string{"ann", "clerk"} {
		w.must(w.root, "AddUserToGroup", "GroupName", "editors", "UserName", name)
	}
	w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"photos","prefix":"2026/","users":["clerk"],"groups":["editors"],"roles":["keepers"]}`)
	assume := func(c credentials) credentials {
		return sessionOf(w.must(c, "AssumeRole", "RoleArn", home+"role/keepers", "RoleSessionName", "s1"))
	}
	key := w.mustJSON(clerk, "POST", "/v1/service-accounts", `{}`)
	service := credentials{key["access_key_id"].(string), key["secret_access_key"].(string), ""}
	id := w.ask(clerk, someReads)
	for name, c := range map[string]credentials{"key": clerk, "service account": service, "role": assume(clerk), "chain of roles": assume(assume(clerk))} {
		if a := w.json(c, "POST", "/v1/access-requests/"+id+"/approve", `{}`); a.code != "AccessDenied" {
			t.Errorf("the user approves with their %s: %d %s", name, a.status, a.body)
		}
	}
	w.must(w.root, "PutUserPolicy", "UserName", "clerk", "PolicyName", "p0", "PolicyDocument", allow("iam:AddUserToGroup iam:CreateAccessKey iam:UpdateAssumeRolePolicy", "*"))
	w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	w.mustJSON(assume(ann), "POST", "/v1/access-requests/"+w.ask(clerk, someReads)+"/approve", `{}`)
}

// TestAnAdministratorForAnHourAgreesForAnHour, and for good where somebody has named him for good; but he names nobody who is himself.
func TestAnAdministratorForAnHourAgreesForAnHour(t *testing.T) {
	t.Parallel()
	w, zoe, _ := askingWorld(t)
	end := w.now().Add(time.Hour).UTC().Truncate(time.Second).Format(time.RFC3339)
	adam := w.user("adam")
	w.must(w.root, "AttachUserPolicy", "UserName", "adam", "PolicyArn", "arn:aws:iam::aws:policy/administrator", "Expires", end)
	approved := func() any {
		return w.mustJSON(adam, "POST", "/v1/access-requests/"+w.ask(zoe, `{"resource":"s3://videos","access":["read"]}`)+"/approve", `{}`)["ends"]
	}
	if got := approved(); got != end {
		t.Errorf("an administrator until %s agrees until %v", end, got)
	}
	w.want(w.json(adam, "PUT", "/v1/approvers", `{"bucket":"videos","users":["adam"]}`), 403, "AccessDenied")
	w.mustJSON(adam, "PUT", "/v1/approvers", `{"bucket":"videos","users":["ann"]}`)
	w.ask(adam, someReads) // as everybody may
	w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"videos","users":["adam"]}`)
	w.mustJSON(adam, "PUT", "/v1/approvers", `{"bucket":"videos","users":["adam","ann"]}`)
	if got := approved(); got != nil {
		t.Errorf("who is named for good agrees until %v", got)
	}
	w.must(w.root, "PutUserPolicy", "UserName", "adam", "PolicyName", "no", "PolicyDocument", deny("doorward:ApproveAccess", "*"))
	w.want(w.json(adam, "POST", "/v1/access-requests/"+w.ask(zoe, someReads)+"/approve", `{}`), 403, "AccessDenied")
}

// TestApprovalExpiresWithApproversPermission: what is given ends with the membership by which somebody may agree.
func TestApprovalExpiresWithApproversPermission(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	end := w.now().Add(time.Hour).UTC().Truncate(time.Second).Format(time.RFC3339)
	w.must(w.root, "CreateGroup", "GroupName", "editors")
	w.must(w.root, "AddUserToGroup", "GroupName", "editors", "UserName", "ann", "Expires", end)
	w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"photos","groups":["editors"]}`)
	id := w.ask(zoe, `{"resource":"s3://photos","access":["read"]}`)
	w.want(w.json(ann, "POST", "/v1/access-requests/"+id+"/approve", `{"expires":"2999-01-31T12:00:00Z"}`), 400, "ValidationError")
	if given := w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`); given["ends"] != end {
		t.Errorf("the access ends at %v, and the right to agree at %s", given["ends"], end)
	}
}

// TestAThousandRequestsOfOnePerson are refused after the first few, and what is over makes room.
func TestAThousandRequestsOfOnePerson(t *testing.T) {
	t.Parallel()
	w, zoe, _ := askingWorld(t)
	made := 0
	for i := range 1000 {
		a := w.json(zoe, "POST", "/v1/access-requests", fmt.Sprintf(`{"resource":"s3://photos/%d/","access":["read"]}`, i))
		if a.status == 200 {
			made++
		} else if a.code != "LimitExceeded" {
			t.Fatalf("request %d: %d %s", i, a.status, a.body)
		}
	}
	if made != 20 {
		t.Errorf("%d requests wait", made)
	}
	for r := range w.store.machine.View().AccessRequests(account, "") {
		w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+r.ID, "")
	}
	w.want(w.json(zoe, "POST", "/v1/access-requests", someReads), 409, "LimitExceeded") // each would be told to everybody
	w.pass(25 * time.Hour)
	given := w.ask(zoe, someReads)
	w.mustJSON(w.root, "POST", "/v1/access-requests/"+given+"/approve", `{}`)
	for range 120 {
		w.mustJSON(w.root, "POST", "/v1/access-requests/"+w.ask(zoe, `{"resource":"s3://photos","access":["read"]}`)+"/deny", `{}`)
	}
	if kept := w.store.machine.View().Len(iam.TableAccessRequests); kept != 100 {
		t.Errorf("%d requests are kept", kept)
	}
	w.mustJSON(w.root, "DELETE", "/v1/access-requests/"+given, "") // by which zoe has access
}

// TestAskingAgainReplacesTheQuestion: who decides sees it once, as it is meant.
func TestAskingAgainReplacesTheQuestion(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	first := w.ask(zoe, someReads)
	second := w.ask(zoe, strings.Replace(someReads, "2999", "2998", 1))
	if seen := w.json(ann, "GET", "/v1/access-requests?show=pending", "").body; !strings.Contains(seen, second) || strings.Contains(seen, first) {
		t.Errorf("who is named has the list %s", seen)
	}
	w.want(w.json(ann, "POST", "/v1/access-requests/"+first+"/approve", `{}`), 400, "UnmodifiableEntity")
	if refused := w.mustJSON(ann, "DELETE", "/v1/access-requests/"+second, ""); refused["status"] != "denied" {
		t.Errorf("who is named has ended a request that is now %v", refused["status"])
	}
}

// TestAskedAccessEndsAlone: an end takes nothing that was given otherwise.
func TestAskedAccessEndsAlone(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	approved := func(body string) string {
		id := w.ask(zoe, body)
		w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
		return id
	}
	ends := func() string {
		u, _ := w.store.machine.View().User(account, "zoe")
		last := ""
		for _, p := range u.Inline {
			last = max(last, policy.Ends(p.Document))
		}
		return cmp.Or(last, "none")
	}
	short := approved(strings.Replace(someReads, "2999", "2998", 1))
	long := approved(someReads)
	for _, step := range []struct{ id, after string }{{"", "2999-01-31T12:00:00Z"}, {long, "2998-01-31T12:00:00Z"}, {short, "none"}} {
		if step.id != "" {
			w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+step.id, "")
		}
		if got := ends(); got != step.after {
			t.Errorf("after the end of %q, zoe may read until %s, want %s", step.id, got, step.after)
		}
	}
	last := approved(someReads)
	w.mustJSON(w.root, "DELETE", "/v1/grants?user=zoe&bucket=photos", "")
	if seen := w.mustJSON(zoe, "GET", "/v1/access-requests/"+last, ""); seen["status"] != "ended" {
		t.Errorf("after an administrator took the access away, the request is %v", seen)
	}
}

// TestAskedAccessLeavesWhatWasEdited: an administrator may have narrowed a policy that has the name of a grant.
func TestAskedAccessLeavesWhatWasEdited(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	edited := deny("s3:*", "arn:aws:s3:::photos/2026/secret/*")
	w.must(w.root, "PutUserPolicy", "UserName", "zoe", "PolicyName", "grant-read@photos+2026+", "PolicyDocument", edited)
	id := w.ask(zoe, someReads)
	w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+id, "")
	if u, _ := w.store.machine.View().User(account, "zoe"); !slices.ContainsFunc(u.Inline, func(p iam.InlinePolicy) bool { return p.Document == edited }) {
		t.Errorf("zoe has %+v", u.Inline)
	}
}

// usedActions remembers which actions were used.
type usedActions struct {
	nodeapi.Inactive
	all []string
}

func (u *usedActions) Note(_ iam.Ref, action string) { u.all = append(u.all, action) }

// TestLookingAtRequestsIsNoUse: reviews tell administrators which permissions nobody uses.
func TestLookingAtRequestsIsNoUse(t *testing.T) {
	t.Parallel()
	used := &usedActions{}
	w := newWorldAs(t, call.Config{Activity: used})
	id, boss := w.ask(w.user("zoe"), someReads), w.user("boss", allow("iam:PutUserPolicy doorward:*", "*"))
	used.all = nil
	if seen := w.json(boss, "GET", "/v1/access-requests", "").body; !strings.Contains(seen, id) || len(used.all) > 0 {
		t.Errorf("to look at %s is a use of %v", seen, used.all)
	}
	w.mustJSON(boss, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	if !slices.Contains(used.all, "iam:PutUserPolicy") {
		t.Errorf("to agree is a use of %v", used.all)
	}
}

// TestApproverSeesEffectOfAccessRequest, also if something else denies it.
func TestApproverSeesEffectOfAccessRequest(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	id := w.ask(zoe, `{"resource":"s3://photos/2026/","access":["read","write"]}`)
	w.must(w.root, "PutUserPolicy", "UserName", "zoe", "PolicyName", "no", "PolicyDocument", deny("s3:PutObject", "*"))
	seen := w.mustJSON(ann, "GET", "/v1/access-requests/"+id, "")
	reach := func(when, word string) any {
		all, _ := seen[when].(map[string]any)
		one, _ := all[word].(map[string]any)
		return one["reach"]
	}
	if reach("today", "read") != nil || reach("after", "read") != "all" || reach("after", "write") == "all" {
		t.Errorf("who is named sees %v", seen)
	}
	if strings.Contains(w.inlineOf("zoe"), "grant") {
		t.Error("to look has given access")
	}
}

func TestPeopleHearOfRequests(t *testing.T) {
	t.Parallel()
	var heard []notify.Notice
	w := newWorldAs(t, call.Config{Notify: func(n notify.Notice) { heard = append(heard, n) }})
	zoe := w.user("zoe")
	id := w.ask(zoe, `{"resource":"s3://photos/a<b/","access":["read","write"],"reason":"see <!channel>`+"`x`"+`\n@all"}`)
	w.mustJSON(w.root, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	if len(heard) != 2 || heard[0].Text != "`zoe` requests read, write access to `s3://photos/a&lt;b/`: `see &lt;!channel&gt;'x' @all`" || heard[1].Status != "approved" {
		t.Errorf("heard %+v", heard)
	}
	if !slices.ContainsFunc(heard, func(n notify.Notice) bool { return n.Request == id }) {
		t.Errorf("no notice names %s", id)
	}
	w.ask(w.tenant("tia", allow("s3:*", "*")), someReads)
	if last := heard[len(heard)-1].Text; !strings.HasPrefix(last, "Account `other`: `tia` requests") {
		t.Errorf("of another account people hear %s", last)
	}
}

func TestRequesterSeesReachOfTemporaryAccess(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	id := w.ask(zoe, `{"resource":"s3://photos/2026/","access":["read"],"expires":"2999-01-01T00:00:00Z"}`)
	if text := w.json(ann, "GET", "/v1/access-requests/"+id, "").body; !strings.Contains(text, `"read":{"reach":"all"`) {
		t.Errorf("who is named sees %s", text)
	}
	file := w.json(zoe, "POST", "/v1/access-requests", `{"resource":"s3://photos/2026/cat.jpg","access":["read"]}`)
	if file.status != 400 || !strings.Contains(file.body, "s3://photos/2026/ if it is a file") {
		t.Errorf("a request for a file: %d %s", file.status, file.body)
	}
}
