package api

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// roleFor makes a role that trusts a principal and returns its ARN.
func (w *world) roleFor(name, principal, condition string, documents ...string) string {
	w.t.Helper()
	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + principal + `"},"Action":["sts:AssumeRole","sts:TagSession","sts:SetSourceIdentity"]` + condition + `}]}`
	arn := w.must(w.root, "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", trust, "MaxSessionDuration", "7200").text("Arn")
	for _, d := range documents {
		w.must(w.root, "PutRolePolicy", "RoleName", name, "PolicyName", "p", "PolicyDocument", d)
	}
	return arn
}

const arnOf = "arn:aws:iam::000000000000:user/"

func TestASessionOfOnesOwnIdentity(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("iam:GetUser iam:ListUsers", "*"))

	wide := sessionOf(w.must(alice, "AssumeRole", "RoleArn", "arn:aws:iam::000000000000:role/none", "RoleSessionName", "session",
		"Policy", allow("iam:*", "*")))
	narrow := sessionOf(w.must(alice, "AssumeRole", "Policy", allow("iam:GetUser", "*")))
	plain := sessionOf(w.must(alice, "AssumeRole"))
	w.must(plain, "ListUsers")
	w.must(wide, "ListUsers")
	w.want(w.call(wide, "CreateUser", "UserName", "bob"), 403, "AccessDenied")
	w.must(narrow, "GetUser")
	a := w.call(narrow, "ListUsers")
	w.want(a, 403, "AccessDenied")
	if !strings.Contains(a.message, "because no session policy allows the iam:ListUsers action") {
		t.Errorf("the refusal names the layer: %s", a.message)
	}
	if got := w.must(narrow, "GetCallerIdentity").text("Arn"); got != arnOf+"alice" {
		t.Errorf("identity of the session: %s", got)
	}
	w.want(w.call(narrow, "AssumeRole"), 403, "AccessDenied")
	w.want(w.call(alice, "AssumeRole", "RoleArn", "arn:aws:iam::000000000000:role/none", "RoleSessionName", "session", "SelfAssume", "false"), 404, "NoSuchEntity")
	w.want(w.call(alice, "AssumeRole", "DurationSeconds", "604801"), 400, "ValidationError")
	week := sessionOf(w.must(alice, "AssumeRole", "DurationSeconds", "604800"))
	w.pass(7*24*time.Hour - time.Second)
	w.must(week, "GetCallerIdentity")

	w.want(w.call(alice, "AssumeRole", "DurationSeconds", "899"), 400, "ValidationError")
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"min_session":1,"max_session":1800}`)
	if got := w.must(alice, "AssumeRole").text("Expiration"); got != iam.At(w.now().Add(30*time.Minute)).ISO() {
		t.Errorf("the default is cut to the longest session: %s", got)
	}
	short := sessionOf(w.must(alice, "AssumeRole", "DurationSeconds", "1"))
	w.pass(time.Second)
	w.want(w.call(short, "GetCallerIdentity"), 403, "ExpiredToken")
	w.want(w.call(alice, "AssumeRole", "DurationSeconds", "1801"), 400, "ValidationError")

	w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "no", "PolicyDocument", deny("sts:AssumeRole", "*"))
	w.want(w.call(alice, "AssumeRole"), 403, "AccessDenied")
	w.must(w.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "no")
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"self_assume":false}`)
	w.want(w.call(alice, "AssumeRole", "RoleArn", "arn:aws:iam::000000000000:role/none"), 403, "AccessDenied")
}

func TestARoleARNThatNamesNoRole(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("*", "*"))
	ask := func(arn string) answer {
		return w.call(alice, "AssumeRole", "RoleArn", arn, "RoleSessionName", "session")
	}
	const absent = "arn:aws:iam::000000000000:role/ops/absent"
	for _, row := range []struct {
		name, arn, code, denied string // the codes while unknown_role_is_self is true, and when it is false
	}{
		{"a name", "read-only-reports-role", "ValidationError", "ValidationError"},
		{"a user", arnOf + "alice", "ValidationError", "ValidationError"},
		{"a slash for a colon", "arn:aws:iam::000000000000/role/reports", "ValidationError", "ValidationError"},
		{"an account that is none", "arn:aws:iam::12345:role/reports", "ValidationError", "ValidationError"},
		{"a role without a name", "arn:aws:iam::000000000000:role/", "ValidationError", "ValidationError"},
		{"a role that does not exist", absent, "", "AccessDenied"},
		{"a role of another account", "arn:aws:iam::111111111111:role/reports", "", "AccessDenied"},
		{"none by name", "arn:aws:iam::000000000000:role/none", "", ""},
		{"the placeholder of MinIO's documentation", "arn:xxx:xxx:xxx:xxxx", "", ""},
		{"the placeholder of WEKA's documentation", "arn:x:ignored:by:weka-s3:", "", ""},
	} {
		w.mustJSON(w.root, "PATCH", "/v1/settings", `{"unknown_role_is_self":true}`)
		if a := ask(row.arn); a.code != row.code {
			t.Errorf("%s: %s %s, want %q", row.name, a.code, a.message, row.code)
		}
		w.mustJSON(w.root, "PATCH", "/v1/settings", `{"unknown_role_is_self":false}`)
		if a := ask(row.arn); a.code != row.denied {
			t.Errorf("%s, with AWS's answer: %s %s, want %q", row.name, a.code, a.message, row.denied)
		}
	}
	w.must(alice, "AssumeRole")
	if got := w.mustJSON(w.root, "GET", "/v1/settings", ""); got["unknown_role_is_self"] != false {
		t.Errorf("settings %v", got)
	}
}

// TestRefusalsDoNotTellWhichRolesExist asks for a role that exists and for one that does not,
// without any right to either.
func TestRefusalsDoNotTellWhichRolesExist(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"unknown_role_is_self":false}`)
	ann := w.user("ann")
	w.user("ann2")
	there := w.roleFor("there", arnOf+"ann2", "")
	missing := strings.Replace(there, "there", "other", 1)
	token := func(claims string) string {
		return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"RS256"}`)) + "." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
	}
	const named, byToken = "RoleSessionName", "AssumeRoleWithWebIdentity"
	for name, ask := range map[string][]string{
		"a session":                     {"AssumeRole", named, "session"},
		"one without a name":            {"AssumeRole"},
		"one that is not of oneself":    {"AssumeRole", named, "session", "SelfAssume", "false"},
		"a long one":                    {"AssumeRole", named, "session", "DurationSeconds", "43200"},
		"one with tags":                 {"AssumeRole", named, "session", "Tags.member.1.Key", "team", "Tags.member.1.Value", "red"},
		"a stranger's":                  {byToken, named, "session", "WebIdentityToken", token(`{"iss":"https://idp.example.com","aud":"app"}`)},
		"a stranger's without audience": {byToken, named, "session", "WebIdentityToken", token(`{"iss":"https://idp.example.com"}`)},
		"a stranger's long one":         {byToken, named, "session", "DurationSeconds", "43200", "WebIdentityToken", token(`{"iss":"https://idp.example.com","aud":"app"}`)},
	} {
		caller := ann
		if ask[0] == byToken {
			caller = credentials{}
		}
		refusal := func(arn string) string {
			a := w.call(caller, ask[0], append(ask[1:], "RoleArn", arn)...)
			if a.code == "" {
				t.Errorf("%s of %s is given", name, arn)
			}
			return fmt.Sprint(a.status, a.code, strings.ReplaceAll(a.message, arn, "ROLE"))
		}
		if exists, not := refusal(there), refusal(missing); exists != not {
			t.Errorf("%s: %s\nif the role does not exist: %s", name, exists, not)
		}
	}
}

func TestASessionEndsWithItsParent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	session := sessionOf(w.must(alice, "AssumeRole"))
	w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", alice.id)
	w.must(session, "GetCallerIdentity")
	w.must(w.root, "DeleteUser", "UserName", "alice")
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.want(w.call(session, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestAssumeRoleAsksTheTrustPolicyAndTheCaller(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	named, other := w.user("named"), w.user("other")
	granted := w.user("granted", allow("sts:AssumeRole", "*"))
	denied := w.user("denied", allow("sts:*", "*"), deny("sts:AssumeRole", "*"))
	byName := w.roleFor("by-name", arnOf+"named", "", allow("iam:ListUsers", "*"))
	byAccount := w.roleFor("by-account", "arn:aws:iam::000000000000:root", "")
	byID := w.roleFor("by-id", arnOf+"named", `,"Condition":{"StringEquals":{"sts:ExternalId":"secret"}}`)
	for _, row := range []struct {
		name   string
		caller credentials
		role   string
		more   []string
		status int
	}{
		{"a user whom the role names needs nothing else", named, byName, nil, 200},
		{"a user whom the role does not name", other, byName, nil, 403},
		{"permission alone is not trust", granted, byName, nil, 403},
		{"an account that the role names needs permission as well", granted, byAccount, nil, 200},
		{"an account that the role names does not give it", other, byAccount, nil, 403},
		{"an explicit deny wins", denied, byAccount, nil, 403},
		{"the right external id", named, byID, []string{"ExternalId", "secret"}, 200},
		{"a wrong external id", named, byID, []string{"ExternalId", "guess"}, 403},
		{"no external id", named, byID, nil, 403},
		{"root", w.root, byAccount, nil, 403},
		{"a session name is needed", named, byName, []string{"RoleSessionName", ""}, 400},
		{"longer than the role allows", named, byName, []string{"DurationSeconds", "7201"}, 400},
		{"longer than any role", named, byName, []string{"DurationSeconds", "43201"}, 400},
	} {
		t.Run(row.name, func(t *testing.T) {
			pairs := append([]string{"RoleArn", row.role, "RoleSessionName", "session"}, row.more...)
			if a := w.call(row.caller, "AssumeRole", pairs...); a.status != row.status {
				t.Errorf("status %d, want %d: %s", a.status, row.status, a.body)
			}
		})
	}
	a := w.must(named, "AssumeRole", "RoleArn", byName, "RoleSessionName", "session")
	if a.texts("Arn")[0] != "arn:aws:sts::000000000000:assumed-role/by-name/session" || !strings.HasSuffix(a.text("AssumedRoleId"), ":session") {
		t.Errorf("assumed role user: %s", a.body)
	}
	session := sessionOf(a)
	w.must(session, "ListUsers")
	w.want(w.call(session, "GetUser", "UserName", "named"), 403, "AccessDenied")
	w.want(w.call(session, "CreateAccessKey"), 403, "AccessDenied")
}

func TestRoleChains(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("sts:AssumeRole", "*"))
	first := w.roleFor("first", arnOf+"alice", "", allow("sts:*", "*"))
	second := w.roleFor("second", strings.Replace(first, "role/first", "role/first", 1), "", allow("iam:ListUsers", "*"))
	one := sessionOf(w.must(alice, "AssumeRole", "RoleArn", first, "RoleSessionName", "one", "SourceIdentity", "alice.smith",
		"Tags.member.1.Key", "team", "Tags.member.1.Value", "red", "TransitiveTagKeys.member.1", "team"))
	chain := func(more ...string) answer {
		return w.call(one, "AssumeRole", append([]string{"RoleArn", second, "RoleSessionName", "two"}, more...)...)
	}
	w.want(chain("DurationSeconds", "3601"), 400, "ValidationError")
	w.want(chain("Tags.member.1.Key", "TEAM", "Tags.member.1.Value", "blue"), 400, "InvalidParameterValue")
	w.want(chain("SourceIdentity", "bob"), 403, "AccessDenied")
	two := chain()
	w.want(two, 200, "")
	if got := two.text("SourceIdentity"); got != "alice.smith" {
		t.Errorf("source identity %q", got)
	}
	w.must(sessionOf(two), "ListUsers")
	w.must(w.root, "PutRolePolicy", "RoleName", "second", "PolicyName", "p", "PolicyDocument",
		strings.Replace(allow("iam:ListUsers", "*"), `"Resource"`, `"Condition":{"StringEquals":{"aws:PrincipalTag/team":"red"}},"Resource"`, 1))
	w.must(sessionOf(two), "ListUsers")
	w.must(w.root, "PutRolePolicy", "RoleName", "second", "PolicyName", "p", "PolicyDocument",
		strings.Replace(allow("iam:ListUsers", "*"), `"Resource"`, `"Condition":{"StringEquals":{"aws:PrincipalTag/team":"blue"}},"Resource"`, 1))
	w.want(w.call(sessionOf(two), "ListUsers"), 403, "AccessDenied")
}

// TestTagsThatPassOnNeedPermission has a session with a transitive tag, which stands before the role's own, assume
// roles that let nobody pass tags, or only some.
func TestTagsThatPassOnNeedPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("sts:*", "*"))
	first := w.roleFor("first", arnOf+"alice", "", allow("sts:*", "*"))
	trusts := func(name, actions, condition string) string {
		trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + first + `"},"Action":` + actions + condition + `}]}`
		return w.must(w.root, "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", trust, "Tags.member.1.Key", "team", "Tags.member.1.Value", "guests").text("Arn")
	}
	only := func(team string) string {
		return `,"Condition":{"StringEquals":{"aws:RequestTag/team":"` + team + `"}}`
	}
	untagged := trusts("untagged", `"sts:AssumeRole"`, "")
	red := trusts("red", `["sts:AssumeRole","sts:TagSession"]`, only("red"))
	blue := trusts("blue", `["sts:AssumeRole","sts:TagSession"]`, only("blue"))

	with := func(more ...string) credentials {
		return sessionOf(w.must(alice, "AssumeRole", append([]string{"RoleArn", first, "RoleSessionName", "one"}, more...)...))
	}
	tag := []string{"Tags.member.1.Key", "team", "Tags.member.1.Value", "red"}
	plain, tagged, passesOn := with(), with(tag...), with(append(tag, "TransitiveTagKeys.member.1", "team")...)
	assume := func(by credentials, role string, more ...string) answer {
		return w.call(by, "AssumeRole", append([]string{"RoleArn", role, "RoleSessionName", "two"}, more...)...)
	}
	w.want(assume(plain, untagged), 200, "")
	w.want(assume(tagged, untagged), 200, "")
	w.want(assume(passesOn, untagged), 403, "AccessDenied")
	w.want(assume(passesOn, blue), 403, "AccessDenied")
	// A tag of the call's own with the highest number takes no tag's place.
	w.want(assume(passesOn, red, "Tags.member.9223372036854775807.Key", "job", "Tags.member.9223372036854775807.Value", "x"), 200, "")
	for s := range w.store.View().SessionsOf(iam.Ref{Account: account, Kind: iam.KindRole, Name: "red"}) {
		if len(s.Tags) != 2 || s.Tags[1] != (iam.Tag{Key: "team", Value: "red"}) || !slices.Equal(s.TransitiveTags, []string{"team"}) {
			t.Errorf("the session has the tags %v and passes on %v", s.Tags, s.TransitiveTags)
		}
	}
}

// TestSourceIdentityThatPassesOnNeedsPermission has a session with a source identity assume roles: their trust policies
// and the permissions of the session's role have to let it set one.
func TestSourceIdentityThatPassesOnNeedsPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("sts:*", "*"))
	may := w.roleFor("may", arnOf+"alice", "", allow("sts:*", "*"))
	mayNot := w.roleFor("may-not", arnOf+"alice", "", allow("sts:*", "*"), deny("sts:SetSourceIdentity", "*"))
	trusts := func(name, principal, actions, condition string) string {
		trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + principal + `"},"Action":` + actions + condition + `}]}`
		return w.must(w.root, "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", trust).text("Arn")
	}
	const everybody, both = "arn:aws:iam::000000000000:root", `["sts:AssumeRole","sts:SetSourceIdentity"]`
	unnamed := trusts("unnamed", everybody, `"sts:AssumeRole"`, "")
	forAlice := trusts("for-alice", everybody, both, `,"Condition":{"StringEquals":{"sts:SourceIdentity":"alice"}}`)
	forBob := trusts("for-bob", everybody, both, `,"Condition":{"StringEquals":{"sts:SourceIdentity":"bob"}}`)

	for _, row := range []struct {
		name             string
		by, identity, to string
		status           int
	}{
		{"a session without one needs only AssumeRole", may, "", unnamed, 200},
		{"the trust policy has to allow it", may, "alice", unnamed, 403},
		{"conditions see it", may, "alice", forAlice, 200},
		{"conditions refuse another", may, "alice", forBob, 403},
		{"the caller has to be allowed it", mayNot, "alice", forAlice, 403},
	} {
		t.Run(row.name, func(t *testing.T) {
			first := []string{"RoleArn", row.by, "RoleSessionName", "one"}
			if row.identity != "" {
				first = append(first, "SourceIdentity", row.identity)
			}
			one := sessionOf(w.must(alice, "AssumeRole", first...))
			two := w.call(one, "AssumeRole", "RoleArn", row.to, "RoleSessionName", "two")
			if two.status != row.status || two.status == 200 && two.text("SourceIdentity") != row.identity {
				t.Errorf("status %d, want %d: %s", two.status, row.status, two.body)
			}
		})
	}
}

func TestTokensAndFederation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("iam:ListUsers s3:* sts:GetFederationToken", "*"))
	token := sessionOf(w.must(alice, "GetSessionToken"))
	w.must(token, "GetCallerIdentity")
	w.want(w.call(token, "ListUsers"), 403, "AccessDenied")
	w.want(w.call(token, "GetSessionToken"), 403, "AccessDenied")
	federated := w.must(alice, "GetFederationToken", "Name", "bob", "Policy", allow("s3:*", "*"))
	if got := federated.text("Arn"); got != "arn:aws:sts::000000000000:federated-user/bob" {
		t.Errorf("federated user %s", got)
	}
	if got := w.must(sessionOf(federated), "GetCallerIdentity").text("UserId"); got != "000000000000:bob" {
		t.Errorf("UserId %s", got)
	}
	w.want(w.call(sessionOf(federated), "ListUsers"), 403, "AccessDenied")
	w.want(w.call(w.user("carol"), "GetFederationToken", "Name", "bob"), 403, "AccessDenied")
	w.want(w.call(alice, "GetSessionToken", "DurationSeconds", "129601"), 400, "ValidationError")
	if got := w.must(w.root, "GetSessionToken", "DurationSeconds", "7200").text("Expiration"); got != "2026-11-24T13:00:00Z" {
		t.Errorf("a session of root ends at %s", got)
	}
}

func TestARootSessionIsCutByItsPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	session := sessionOf(w.must(w.root, "AssumeRole", "Policy", allow("iam:ListUsers", "*")))
	w.must(session, "ListUsers")
	w.want(w.call(session, "CreateUser", "UserName", "mallory"), 403, "AccessDenied")
	w.must(sessionOf(w.must(w.root, "AssumeRole")), "CreateUser", "UserName", "bob")
}

func TestSessionPolicies(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("iam:*", "*"))
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "lists", "PolicyDocument", allow("iam:ListUsers", "*")).text("Arn")
	both := w.must(alice, "AssumeRole", "Policy", allow("iam:GetUser", "*"), "PolicyArns.member.1.arn", arn)
	if both.text("PackedPolicySize") == "" {
		t.Errorf("no PackedPolicySize: %s", both.body)
	}
	w.must(sessionOf(both), "ListUsers")
	w.must(sessionOf(both), "GetUser")
	w.want(w.call(sessionOf(both), "ListGroups"), 403, "AccessDenied")
	w.want(w.call(alice, "AssumeRole", "Policy", "{}"), 400, "MalformedPolicyDocument")
	w.want(w.call(alice, "AssumeRole", "PolicyArns.member.1.arn", arn+"x"), 404, "NoSuchEntity")
	w.must(w.root, "DeletePolicy", "PolicyArn", arn)
	w.want(w.call(sessionOf(both), "ListUsers"), 403, "AccessDenied")
}

func TestSessionsOfServiceAccountsAreTheirUsers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	app, other := w.user("app"), w.user("other")
	account := w.mustJSON(app, "POST", "/v1/service-accounts", `{}`)
	own := sessionOf(w.must(app, "AssumeRole"))
	by := sessionOf(w.must(credentials{account["access_key_id"].(string), account["secret_access_key"].(string), ""}, "AssumeRole"))
	foreign := sessionOf(w.must(other, "AssumeRole"))
	listed := w.json(w.root, "GET", "/v1/sessions?user=app", "").body
	if !strings.Contains(listed, own.id) || !strings.Contains(listed, by.id) || strings.Contains(listed, foreign.id) {
		t.Errorf("sessions of app: %s", listed)
	}
	w.pass(-time.Second) // at a node whose clock is behind
	w.mustJSON(w.root, "POST", "/v1/sessions/revoke", `{"user":"app"}`)
	w.pass(time.Second)
	w.want(w.call(own, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.want(w.call(by, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(foreign, "GetCallerIdentity")
	w.must(app, "GetCallerIdentity")
}

// TestNoSessionOutlivesItsKey begins sessions with a key that expires, and sessions with
// these.
func TestNoSessionOutlivesItsKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", allow("sts:*", "*"))
	role := w.roleFor("role", home+"root", "", allow("sts:*", "*"))
	w.pass(time.Hour)
	made := w.mustJSON(w.root, "POST", "/v1/users/alice/access-keys", `{"expires":"2026-11-24T13:30:00Z"}`)
	short := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for name, asked := range map[string][]string{
		"its own identity": {"AssumeRole", "DurationSeconds", "604800"},
		"a role":           {"AssumeRole", "RoleArn", role, "RoleSessionName", "session"},
		"a token":          {"GetSessionToken"},
		"a federated user": {"GetFederationToken", "Name", "fred"},
	} {
		if got := w.must(short, asked[0], asked[1:]...).text("Expiration"); got != "2026-11-24T13:30:00Z" {
			t.Errorf("a session of %s expires at %s", name, got)
		}
	}
	assume := []string{"RoleArn", role, "RoleSessionName", "session", "DurationSeconds", "900"}
	first := sessionOf(w.must(short, "AssumeRole", assume...))
	lasting := sessionOf(w.must(alice, "AssumeRole", assume...))
	w.pass(10 * time.Minute)
	second := sessionOf(w.must(first, "AssumeRole", assume...))
	if got := w.must(lasting, "AssumeRole", assume...).text("Expiration"); got != "2026-11-24T13:25:00Z" {
		t.Errorf("a chained session whose key never expires does at %s", got)
	}
	w.pass(10 * time.Minute)
	w.propose(iam.ExpireSessions{Cutoff: iam.At(w.now()), Max: 100})
	if got := w.must(second, "AssumeRole", assume...).text("Expiration"); got != "2026-11-24T13:25:00Z" {
		t.Errorf("a session of a chain whose beginning is gone expires at %s", got)
	}
}

func TestASessionNamesOnlyTheAccountOfAnotherTenantsUser(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const account = "111111111111"
	marie := w.tenant("marie", allow("sts:AssumeRole", "*"))
	w.must(marie, "AssumeRole", "RoleArn", w.roleFor("shared", "arn:aws:iam::"+account+":root", ""), "RoleSessionName", "job")
	got := w.json(w.root, "GET", "/v1/sessions?role=shared", "").body
	if !strings.Contains(got, `"assumed_by":"`+account+`"`) || strings.Contains(got, "marie") {
		t.Errorf("the sessions of the role: %s", got)
	}
}

func TestSessionsAreListedAndRevoked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	role := w.roleFor("role", arnOf+"alice", "")
	first, second := sessionOf(w.must(alice, "AssumeRole")), sessionOf(w.must(alice, "AssumeRole"))
	third := sessionOf(w.must(alice, "AssumeRole", "RoleArn", role, "RoleSessionName", "session"))
	ids := func(path string) (ids []string) {
		for _, s := range w.mustJSON(w.root, "GET", path, "")["sessions"].([]any) {
			ids = append(ids, s.(map[string]any)["access_key_id"].(string))
		}
		return ids
	}
	sorted := func(ids ...string) []string { slices.Sort(ids); return ids }
	if got := ids("/v1/sessions"); !slices.Equal(sorted(got...), sorted(first.id, second.id, third.id)) {
		t.Errorf("all sessions: %q", got)
	}
	if got := ids("/v1/sessions?role=role"); !slices.Equal(got, []string{third.id}) {
		t.Errorf("sessions of the role: %q", got)
	}
	if got := w.json(w.root, "GET", "/v1/sessions?role=role", "").body; !strings.Contains(got, `"assumed_by":"`+arnOf+`alice"`) {
		t.Errorf("the list does not name who assumed the role: %s", got)
	}
	w.want(w.json(w.root, "GET", "/v1/sessions?MaxItems=0", ""), 400, "ValidationError")
	w.want(w.json(w.root, "GET", "/v1/sessions?users=alice", ""), 400, "InvalidQueryParameter")
	if got := w.mustJSON(w.root, "GET", "/v1/sessions?MaxItems=1", ""); len(got["sessions"].([]any)) != 1 || got["marker"] == "" {
		t.Errorf("a page of one: %v", got)
	}
	w.want(w.json(alice, "GET", "/v1/sessions", ""), 403, "AccessDenied")
	w.want(w.json(alice, "DELETE", "/v1/sessions/"+first.id, ""), 403, "AccessDenied")
	w.mustJSON(w.root, "DELETE", "/v1/sessions/"+first.id, "")
	w.want(w.call(first, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(second, "GetCallerIdentity")
	w.pass(time.Minute)
	later := sessionOf(w.must(alice, "AssumeRole"))
	w.mustJSON(w.root, "POST", "/v1/sessions/revoke", `{"user":"alice","issued_before":"2026-11-24T12:00:30Z"}`)
	w.want(w.call(second, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(later, "GetCallerIdentity")
	w.want(w.call(third, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	fourth := sessionOf(w.must(alice, "AssumeRole", "RoleArn", home+"role/role", "RoleSessionName", "s4"))
	w.mustJSON(w.root, "POST", "/v1/sessions/revoke", `{"role":"role"}`)
	w.want(w.call(fourth, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(later, "GetCallerIdentity")
	w.want(w.json(w.root, "POST", "/v1/sessions/revoke", `{}`), 400, "InvalidParameterCombination")
}

// TestAssumeRoleWithoutARegion signs as minio-go, minio-py and minio-java do when they are told no region.
func TestAssumeRoleWithoutARegion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.user("ann")
	for service, want := range map[sigv4.Service]int{sigv4.STS: 200, sigv4.IAM: 403} {
		body := "Action=AssumeRole&Version=2011-06-15&DurationSeconds=3600"
		req, err := http.NewRequest("POST", w.http.URL, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		who := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(ann.id), Secret: ann.secret}
		if err := sigv4.Sign(req, who, "", service, sigv4.HexBody([]byte(body)), iam.At(w.now())); err != nil {
			t.Fatal(err)
		}
		if a := w.do(req); a.status != want {
			t.Errorf("signed for %s and no region: %d %s", service, a.status, a.body)
		}
	}
}
