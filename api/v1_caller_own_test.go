package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// TestUsersSeeTheirOwnRefusedRequests, with the reason, and nobody else's.
func TestUsersSeeTheirOwnRefusedRequests(t *testing.T) {
	t.Parallel()
	follows := &refusing{}
	w := newWorldAs(t, call.Config{Sidecars: follows})
	alice, bob := w.user("alice"), w.user("bob")
	since := iam.At(w.now())
	row := func(resource, principal string, change func(r *iam.RefusedRequest)) nodeapi.Refusal {
		return refusalTo(principal, "arn:aws:s3:::"+resource, func(r *iam.RefusedRequest) {
			r.Time, r.Policy, r.AccessKey = since, "home", iam.AccessKeyID(alice.id)
			if change != nil {
				change(r)
			}
		})
	}
	const user = "arn:aws:iam::000000000000:user/"
	follows.all = nodeapi.Refusals{Silent: []string{"s3-7"}, Requests: []nodeapi.Refusal{
		row("photos/own", user+"alice", nil),
		row("photos/by-a-program", user+"alice/AKIAPROGRAM", func(r *iam.RefusedRequest) { r.Parent = user + "alice" }),
		row("photos/of-bob", user+"bob", nil),
		row("photos/of-a-longer-name", user+"alice2", nil),
		row("photos/of-a-namesake-before", user+"alice", func(r *iam.RefusedRequest) { r.Time = since - 1 }),
		row("theirs/of-a-namesake-elsewhere", "arn:aws:iam::111111111111:user/alice", func(r *iam.RefusedRequest) { r.Account = "111111111111" }),
		row("photos/of-nobody", "", func(r *iam.RefusedRequest) { r.Account, r.AccessKey = "", "" }),
	}}
	answer := w.mustJSON(alice, "GET", "/v1/caller/refused-requests", "")
	var seen []string
	for _, r := range answer["refused"].([]any) {
		r := r.(map[string]any)
		seen = append(seen, strings.TrimPrefix(r["resource"].(string), "arn:aws:s3:::photos/"))
		if r["reason"] != "no identity policy allows" || r["policy"] != "home" || r["sidecar"] != "" || r["allow"] != nil || r["explain"] == nil {
			t.Errorf("%v", r)
		}
		question := fmt.Sprintf(`{"action":%q,"resource":%q}`, r["action"], r["resource"])
		if why := w.mustJSON(alice, "POST", "/v1/caller/explain", question); why["effect"] != "DENY" || why["layer"] != "identity" {
			t.Errorf("explained: %v", why)
		}
	}
	if got := strings.Join(seen, " "); got != "own by-a-program" || answer["complete"] != false {
		t.Errorf("alice sees %q, complete: %v", got, answer["complete"])
	}
	if text := w.json(alice, "GET", "/v1/caller/refused-requests", "").body; strings.Contains(text, "s3-") {
		t.Errorf("a user is told the names of hosts: %s", text)
	}
	if got := w.mustJSON(bob, "GET", "/v1/caller/refused-requests?limit=1", "")["refused"].([]any); len(got) != 1 {
		t.Errorf("bob sees %v", got)
	}

	// Whoever assumes a role chooses the session's name, so only the same credentials show that it is the same person.
	w.must(w.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustRoot)
	assumer := w.user("carol", allow("sts:AssumeRole", "*"))
	session := func() credentials {
		return sessionOf(w.must(assumer, "AssumeRole", "RoleArn", "arn:aws:iam::000000000000:role/deploy", "RoleSessionName", "ann"))
	}
	one, other := session(), session()
	w.pass(2 * 1e9) // what was known is old
	follows.all.Requests = []nodeapi.Refusal{row("photos/one", "arn:aws:sts::000000000000:assumed-role/deploy/ann", func(r *iam.RefusedRequest) { r.AccessKey = iam.AccessKeyID(one.id) })}
	for who, want := range map[credentials]int{one: 1, other: 0} {
		if got := w.mustJSON(who, "GET", "/v1/caller/refused-requests", "")["refused"].([]any); len(got) != want {
			t.Errorf("a session of the role sees %v, want %d", got, want)
		}
	}
}

// TestCallersAskAboutThemselvesAlone: an answer says nothing of whom else a bucket policy names.
func TestCallersAskAboutThemselvesAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("s3:GetObject", "arn:aws:s3:::photos/*"), deny("iam:*", "*"))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "salaries", Account: account,
		Policy: `{"Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/bob"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::salaries/*"},
			{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::salaries/*","Condition":{"StringEquals":{"aws:username":"carol"}}}]}`}})
	ask := func(resource, more string) answer {
		return w.json(alice, "POST", "/v1/caller/explain", fmt.Sprintf(`{"action":"s3:GetObject","resource":%q%s}`, resource, more))
	}
	for resource, want := range map[string]string{"s3://photos/a.jpg": `"effect":"ALLOW"`, "s3://salaries/a": `"effect":"DENY"`, "s3://nowhere/a": `"effect":"DENY"`} {
		if a := ask(resource, ""); a.status != 200 || !strings.Contains(a.body, want) || strings.Contains(a.body, "bob") || strings.Contains(a.body, "carol") {
			t.Errorf("%s: %d %s", resource, a.status, a.body)
		}
	}
	w.want(ask("s3://photos/a", `,"user":"bob"`), 400, "InvalidInput")
	w.want(ask("s3://salaries/a", `,"context":{"aws:username":["carol"]}`), 400, "InvalidInput")
	w.want(ask("s3://salaries/a", `,"context":{"aws:PrincipalTag/team":["hr"]}`), 400, "InvalidInput")
	if a := ask("s3://photos/a", `,"context":{"aws:SourceIp":["192.0.2.1"],"s3:prefix":["x"]}`); a.status != 200 {
		t.Errorf("with facts about the request: %d %s", a.status, a.body)
	}
}

// TestADisabledAccountIsSaidToItsOwn: whoever does not hold one of its keys learns nothing.
func TestADisabledAccountIsSaidToItsOwn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mia := w.tenant("mia", allow("*", "*"))
	session := sessionOf(w.must(mia, "GetSessionToken"))
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"status":"Inactive"}`)
	for name, who := range map[string]credentials{"a key": mia, "a session": session} {
		if a := w.call(who, "GetCallerIdentity"); a.code != "InvalidClientTokenId" || !strings.HasPrefix(a.message, "The account other is disabled.") {
			t.Errorf("%s: %s %s", name, a.code, a.message)
		}
		who.secret += "x"
		if a := w.call(who, "GetCallerIdentity"); a.code != "InvalidClientTokenId" || strings.Contains(a.message, "disabled") {
			t.Errorf("%s with a wrong secret: %s %s", name, a.code, a.message)
		}
	}
}
