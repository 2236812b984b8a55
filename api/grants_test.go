package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// inlineOf are the names of a user's inline policies.
func (w *world) inlineOf(user string) string {
	u, _ := w.store.machine.View().User(account, user)
	var names []string
	for _, p := range u.Inline {
		names = append(names, p.Name)
	}
	return strings.Join(names, " ")
}

func TestAccessIsGivenAndTakenInOneStep(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice", allow("s3:GetObject", "arn:aws:s3:::*"))
	given := w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"photos","prefix":"2026","access":["read","write"],"expires":"2999-01-31T12:00:00Z"}`)
	if names := w.inlineOf("alice"); !strings.Contains(names, "grant-read@photos+2026+") || !strings.Contains(names, "grant-write@photos+2026+") {
		t.Fatalf("%v: alice has %s", given, names)
	}
	again := w.json(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"photos","prefix":"2026/","access":["read"]}`).body
	if !strings.Contains(again, `"expires":"2999-01-31T12:00:00Z","before":{"expires":"2999-01-31T12:00:00Z"}`) {
		t.Errorf("access that is given again does not keep its end: %s", again)
	}
	if lifted := w.json(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"photos","prefix":"2026/","access":["read"],"expires":null}`).body; strings.Contains(lifted, `"policy":"grant-read@photos+2026+","expires"`) {
		t.Errorf("null does not lift the end: %s", lifted)
	}
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"videos","access":["read"]}`)
	w.mustJSON(w.root, "DELETE", "/v1/grants?user=alice&bucket=photos&prefix=2026/&access=write", "")
	if names := w.inlineOf("alice"); strings.Contains(names, "grant-write") || !strings.Contains(names, "grant-read@photos") {
		t.Errorf("after one kind of access was taken, alice has %s", names)
	}
	w.mustJSON(w.root, "DELETE", "/v1/grants?user=alice&bucket=photos", "")
	if names := w.inlineOf("alice"); strings.Contains(names, "@photos") || !strings.Contains(names, "@videos") || len(strings.Fields(names)) != 2 {
		t.Errorf("after a bucket was taken, alice has %s: what is about others stays", names)
	}
	w.want(w.json(w.root, "DELETE", "/v1/grants?user=alice&bucket=photos", ""), 404, "NoSuchEntity")
	w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "grant-read@videos", "PolicyDocument", allow("s3:*", "*"))
	w.want(w.json(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"videos","access":["read"]}`), 400, "UnmodifiableEntity")
	for _, wrong := range []string{`{"bucket":"photos","access":["read"]}`, `{"user":"alice","group":"staff","bucket":"photos","access":["read"]}`, `{"user":"alice","bucket":"*","access":["read"]}`,
		`{"user":"alice","bucket":"photos","access":["everything"]}`, `{"user":"alice","bucket":"photos","access":[]}`, `{"user":"alice","bucket":"photos","access":["read"],"expires":"1999-01-31T12:00:00Z"}`} {
		if a := w.json(w.root, "POST", "/v1/grants", wrong); a.status != 400 {
			t.Errorf("%s: %d %s", wrong, a.status, a.body)
		}
	}
}

// TestGrantsAllowNoPrivilegeEscalation: they give and take what the IAM API does, to whom that allows it, and nothing by halves.
func TestGrantsAllowNoPrivilegeEscalation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice")
	w.user("carol")
	const alice = "arn:aws:iam::000000000000:user/alice"
	give := func(user string) string { return `{"user":"` + user + `","bucket":"photos","access":["read","write"]}` }
	desk := w.user("desk", allow("iam:PutUserPolicy", alice), allow("sts:AssumeRole", "*"))
	w.mustJSON(desk, "POST", "/v1/grants", give("alice"))
	there, none := w.json(desk, "POST", "/v1/grants", give("carol")), w.json(desk, "POST", "/v1/grants", give("nobody"))
	w.want(there, 403, "AccessDenied")
	if none.code != there.code {
		t.Errorf("who may not give learns who there is: %s, %s", there.body, none.body)
	}
	w.want(w.json(desk, "DELETE", "/v1/grants?user=alice&bucket=photos", ""), 403, "AccessDenied")
	narrow := sessionOf(w.must(desk, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1", "Policy", allow("s3:*", "*")))
	w.want(w.json(narrow, "POST", "/v1/grants", give("alice")), 403, "AccessDenied")

	// Who may not read what somebody has learns no end, and lifts none without saying so.
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"photos","access":["read"],"expires":"2999-01-31T12:00:00Z"}`)
	if seen := w.json(desk, "POST", "/v1/grants", give("alice")); seen.status == 200 || strings.Contains(seen.body, "2999") {
		t.Errorf("the end of what alice has is lifted or told: %d %s", seen.status, seen.body)
	}

	// A user is made with all that was asked for, or not at all.
	clerk := w.user("clerk", allow("iam:CreateUser", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	for _, more := range []string{`"groups":["staff"]`, `"policies":["arn:aws:iam::aws:policy/readonly"]`, `"grants":[{"bucket":"photos","access":["read"]}]`} {
		w.want(w.json(clerk, "POST", "/v1/users", `{"name":"dave",`+more+`}`), 403, "AccessDenied")
		if _, made := w.store.machine.View().User(account, "dave"); made {
			t.Errorf("a half of dave is there without %s", more)
		}
	}
	made := w.json(w.root, "POST", "/v1/users", `{"name":"dave","path":"/applications/","secret_key":"Battery-Staple-7","groups":["staff"],"grants":[{"bucket":"photos","access":["read"]}]}`)
	if made.status != 200 || !strings.Contains(made.body, `"kind":"application"`) || !strings.Contains(made.body, `"groups":["staff"]`) || w.inlineOf("dave") != "grant-read@photos" {
		t.Errorf("dave: %s, with %s", made.body, w.inlineOf("dave"))
	}

	// Another account has an alice of its own.
	key := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	physics := credentials{key["access_key_id"].(string), key["secret_access_key"].(string), ""}
	before := w.inlineOf("alice")
	w.want(w.json(physics, "POST", "/v1/grants", give("alice")), 404, "NoSuchEntity")
	w.want(w.json(physics, "DELETE", "/v1/grants?user=alice&bucket=photos", ""), 404, "NoSuchEntity")
	if now := w.inlineOf("alice"); now != before {
		t.Errorf("another account changes alice from %s to %s", before, now)
	}
}

// sourcesOf is what gives a principal access, as GET /v1/access tells it.
func (w *world) sourcesOf(c credentials, resource, name string) (text string) {
	w.t.Helper()
	for _, p := range w.mustJSON(c, "GET", "/v1/access?resource="+resource, "")["principals"].([]any) {
		if p := p.(map[string]any); p["name"] == name {
			for _, s := range p["sources"].([]any) {
				s := s.(map[string]any)
				text += s["has"].(string)
				for _, key := range []string{"what", "access", "places", "grant"} {
					if s[key] != nil {
						text += " " + strings.Trim(strings.ReplaceAll(strings.Join(strings.Fields(sprint(s[key])), ","), "true", "grant"), "[]")
					}
				}
				text += "; "
			}
		}
	}
	return text
}

func sprint(v any) string {
	if list, ok := v.([]any); ok {
		var all []string
		for _, one := range list {
			all = append(all, one.(string))
		}
		return strings.Join(all, ",")
	}
	if text, ok := v.(string); ok {
		return text
	}
	return "true"
}

// TestAllThatGivesAccessIsNamed, also what does not decide: it stays when the rest is taken away.
func TestAllThatGivesAccessIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice := w.user("alice")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "alice")
	w.mustJSON(w.root, "POST", "/v1/grants", `{"group":"staff","bucket":"photos","access":["read"]}`)
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"alice","bucket":"photos","prefix":"2026/","access":["read","write"]}`)
	w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "two", "PolicyDocument", allow("s3:DeleteObject", "arn:aws:s3:::p*"))
	want := "inline policy grant-read@photos+2026+ read,list 2026/ grant; inline policy grant-write@photos+2026+ write 2026/ grant; inline policy two delete; group staff read,list; "
	if got := w.sourcesOf(w.root, "photos", "alice"); got != want {
		t.Errorf("alice has\n%s, want\n%s", got, want)
	}
	if got := w.sourcesOf(w.root, "photos", "staff"); got != "inline policy grant-read@photos read,list grant; " {
		t.Errorf("staff has %s", got)
	}
	link := w.mustJSON(alice, "POST", "/v1/links", `{"resource":"s3://photos/2026/a.jpg","seconds":3600}`)["access_key_id"].(string)
	if list := w.json(w.root, "GET", "/v1/access?resource=photos", "").body; !strings.Contains(list, `"kind":"link","name":"`+link+`","user":"alice","resource":"s3://photos/2026/a.jpg"`) {
		t.Errorf("a link is listed as %s", list)
	}
	if keys := w.json(w.root, "GET", "/v1/access-keys?kind=link", "").body; !strings.Contains(keys, link) || strings.Count(keys, `"kind"`) != 1 {
		t.Errorf("the keys of links: %s", keys)
	}
	if soon := w.json(w.root, "GET", "/v1/access-keys?show=expiring", "").body; strings.Contains(soon, link) {
		t.Errorf("a link that ends as it was made to needs attention: %s", soon)
	}
	if got := w.json(w.root, "GET", "/v1/groups/staff/buckets", "").body; !strings.Contains(got, `"bucket":"photos"`) || !strings.Contains(got, `"grant":true`) {
		t.Errorf("what the group can access: %s", got)
	}
	if got := w.json(w.root, "GET", "/v1/users?reach=true", "").body; !strings.Contains(got, `"buckets":["p*","photos"]`) {
		t.Errorf("the list of users: %s", got)
	}
	desk := w.user("desk", allow("iam:ListUsers", "*"), allow("iam:GetUser", "*"))
	if got := w.json(desk, "GET", "/v1/users?reach=true", "").body; strings.Contains(got, "photos") {
		t.Errorf("who may not ask what others can access reads %s", got)
	}
}

// TestAdministratorsEndLinks of others in their account, whatever the setting says that keeps service accounts from them.
func TestAdministratorsEndLinks(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	alice, bob := w.user("alice", allow("s3:*", "*")), w.user("bob", allow("s3:*", "*"))
	id := w.mustJSON(alice, "POST", "/v1/links", `{"resource":"s3://photos/2026/","seconds":3600}`)["access_key_id"].(string)
	key := w.mustJSON(alice, "POST", "/v1/service-accounts", `{}`)["access_key_id"].(string)
	lists := w.user("lists", allow("doorward:ListServiceAccounts", "*"))
	ends := w.user("ends", allow("doorward:DeleteServiceAccount", "*"), allow("doorward:ListServiceAccounts", "*"), allow("iam:SimulatePrincipalPolicy", "*"))
	for name, c := range map[string]credentials{"a user": bob, "who only lists service accounts": lists} {
		w.want(w.json(c, "GET", "/v1/links?all=true", ""), 403, "AccessDenied")
		if a := w.json(c, "DELETE", "/v1/links/"+id, ""); a.status != 404 {
			t.Errorf("%s ends the link of alice: %d", name, a.status)
		}
	}
	if all := w.json(ends, "GET", "/v1/links?all=true&bucket=photos", "").body; !strings.Contains(all, `"user":"alice","resource":"s3://photos/2026/"`) || strings.Contains(all, "url") {
		t.Errorf("an administrator sees %s", all)
	}
	if all := w.json(ends, "GET", "/v1/links?all=true&bucket=videos", "").body; strings.Contains(all, id) {
		t.Errorf("into another bucket lead %s", all)
	}
	w.want(w.json(ends, "DELETE", "/v1/links/"+key, ""), 404, "NoSuchEntity")
	w.mustJSON(ends, "DELETE", "/v1/links/"+id, "")
	if _, ok := w.store.machine.View().ServiceAccount(iam.AccessKeyID(id)); ok {
		t.Error("the link is still there")
	}
}

// TestBucketsTellWhatTheyStore to their account: those with a record, and for the store's first account those that the S3 server had before.
func TestBucketsTellWhatTheyStore(t *testing.T) {
	t.Parallel()
	var all []iam.Stored
	w := newWorldAs(t, call.Config{AllStored: func() []iam.Stored { return all }, Stored: func(name string) (iam.Stored, bool) {
		for _, m := range all {
			if m.Bucket == name {
				return m, true
			}
		}
		return iam.Stored{}, false
	}})
	key := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111"}`)
	tenant := credentials{key["access_key_id"].(string), key["secret_access_key"].(string), ""}
	w.mustJSON(w.root, "PUT", "/v1/buckets/spectra", `{"account":"physics"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+string(account)+`"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"storage_bytes":100}`)
	now := iam.At(w.now())
	all = []iam.Stored{{Bucket: "zoo", Account: account, Bytes: 1, At: now}, {Bucket: "old", Account: account, Bytes: 2, Objects: 1, At: now}, {Bucket: "photos", Account: account, Bytes: 80, At: now},
		{Bucket: "spectra", Account: account, Bytes: 7777, At: now}, {Bucket: "gone", At: now}}
	list := w.json(w.root, "GET", "/v1/buckets", "").body
	if order := []int{strings.Index(list, `"old"`), strings.Index(list, `"photos"`), strings.Index(list, `"spectra"`), strings.Index(list, `"zoo"`)}; order[0] < 0 || order[0] > order[1] || order[1] > order[2] || order[2] > order[3] || strings.Contains(list, `"gone"`) {
		t.Errorf("the buckets: %v, %s", order, list)
	}
	if !strings.Contains(list, `"stored":{"storage_bytes":80,`) || strings.Contains(list, "7777") {
		t.Errorf("what is stored, and nothing that a former owner had: %s", list)
	}
	var names []string
	for marker := "?MaxItems=1"; marker != ""; {
		page := w.mustJSON(w.root, "GET", "/v1/buckets"+marker, "")
		for _, b := range page["buckets"].([]any) {
			names = append(names, b.(map[string]any)["name"].(string))
		}
		if marker, _ = page["marker"].(string); marker != "" {
			marker = "?MaxItems=1&Marker=" + marker
		}
	}
	if got := strings.Join(names, " "); got != "old photos spectra zoo" {
		t.Errorf("page by page: %s", got)
	}
	if full := w.json(w.root, "GET", "/v1/buckets?show=nearly-full", "").body; !strings.Contains(full, `"photos"`) || strings.Contains(full, `"zoo"`) {
		t.Errorf("nearly full: %s", full)
	}
	w.mustJSON(w.root, "GET", "/v1/buckets/old", "")
	if seen := w.json(tenant, "GET", "/v1/buckets", "").body; strings.Contains(seen, `"old"`) || strings.Contains(seen, "7777") || !strings.Contains(seen, `"spectra"`) {
		t.Errorf("another account sees %s", seen)
	}
	w.want(w.json(tenant, "GET", "/v1/buckets/old", ""), 404, "NoSuchEntity")
	if own := w.json(w.root, "GET", "/v1/accounts", "").body; !strings.Contains(own, `"buckets":3,"storage_bytes":83,"objects":1`) {
		t.Errorf("the accounts: %s", own)
	}
}
