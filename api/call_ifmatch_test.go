package api

import (
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestOfTwoWhoEditTheSameNoneUndoesTheOther: a change that names the ETag of what was read is refused if somebody else has
// changed it since, also in the moment in which it takes effect.
func TestOfTwoWhoEditTheSameNoneUndoesTheOther(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const reader = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}`
	trusting := func(user string) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"` + home + `user/` + user + `"},"Action":"sts:AssumeRole"}}`
	}
	w.user("ann")
	w.user("bob")
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trusting("ann"))
	w.must(w.root, "CreateGroup", "GroupName", "team")
	w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", administrator)
	w.propose(iam.CreateProvider{Provider: iam.Provider{Account: account, URL: "login.example.com", Created: iam.At(w.now()), ClientIDs: []string{"web"}}})
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"acme"}`)
	query := func(name string, pairs ...string) func() answer {
		return func() answer { return w.call(w.root, name, pairs...) }
	}
	v1 := func(method, path, body string) func() answer {
		return func() answer { return w.json(w.root, method, path, body) }
	}
	s3 := func(method, body string) func() answer {
		return func() answer {
			return w.send(w.root, sigv4.S3, method, "/photos?policy=", "application/json", []byte(body))
		}
	}
	sharing := func(action string) string {
		return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"` + home + `user/ann"},"Action":"` + action + `","Resource":"arn:aws:s3:::photos/*"}}`
	}
	const provider, reports = home + "oidc-provider/login.example.com", home + "policy/reports"
	signIn := "/v1/identity-providers/" + url.PathEscape(provider) + "/sign-in"
	for _, row := range []struct {
		name               string
		read, mine, theirs func() answer
	}{
		{"an inline policy that is new", query("GetUserPolicy", "UserName", "ann", "PolicyName", "own"),
			query("PutUserPolicy", "UserName", "ann", "PolicyName", "own", "PolicyDocument", administrator),
			query("PutUserPolicy", "UserName", "ann", "PolicyName", "own", "PolicyDocument", reader)},
		{"an inline policy of a group", query("GetGroupPolicy", "GroupName", "team", "PolicyName", "own"),
			query("PutGroupPolicy", "GroupName", "team", "PolicyName", "own", "PolicyDocument", administrator),
			query("PutGroupPolicy", "GroupName", "team", "PolicyName", "own", "PolicyDocument", reader)},
		{"a managed policy", query("GetPolicy", "PolicyArn", reports),
			query("CreatePolicyVersion", "PolicyArn", reports, "PolicyDocument", administrator, "SetAsDefault", "true"),
			query("CreatePolicyVersion", "PolicyArn", reports, "PolicyDocument", reader, "SetAsDefault", "true")},
		{"who may assume a role", query("GetRole", "RoleName", "backup"),
			query("UpdateAssumeRolePolicy", "RoleName", "backup", "PolicyDocument", trusting("ann")), query("UpdateAssumeRolePolicy", "RoleName", "backup", "PolicyDocument", trusting("bob"))},
		{"the policy of a bucket", v1("GET", "/v1/buckets/photos", ""), s3("PUT", sharing("s3:PutObject")), s3("PUT", sharing("s3:GetObject"))},
		{"the policy of a bucket, by S3", s3("GET", ""), s3("PUT", sharing("s3:PutObject")), s3("PUT", sharing("s3:DeleteObject"))},
		{"limits of a bucket", v1("GET", "/v1/buckets/videos", ""),
			v1("PUT", "/v1/buckets/videos/limits", `{"objects":5}`), v1("PUT", "/v1/buckets/videos/limits", `{"storage_bytes":5}`)},
		{"limits of a user", v1("GET", "/v1/users/ann", ""),
			v1("PUT", "/v1/users/ann/limits", `{"requests_per_second":5}`), v1("PUT", "/v1/users/ann/limits", `{"download_bytes_per_second":5}`)},
		{"quotas of an account", v1("GET", "/v1/accounts/acme", ""),
			v1("PATCH", "/v1/accounts/acme", `{"quotas":{"users":5}}`), v1("PATCH", "/v1/accounts/acme", `{"quotas":{"total_keys":5}}`)},
		{"service control policies", v1("GET", "/v1/settings", ""),
			v1("PATCH", "/v1/settings", `{"guard_rails":[[`+strconv.Quote(administrator)+`]]}`), v1("PATCH", "/v1/settings", `{"keys_per_user":5}`)},
		{"a sign-in", query("GetOpenIDConnectProvider", "OpenIDConnectProviderArn", provider),
			v1("PUT", signIn, `{"client_id":"web","name":"mine","addresses":["https://s3.example.com/console/"]}`),
			v1("PUT", signIn, `{"client_id":"web","name":"theirs","addresses":["https://s3.example.com/console/"]}`)},
	} {
		t.Run(row.name, func(t *testing.T) {
			as := func(etag string, change func() answer) answer {
				before := maps.Clone(w.sent)
				defer func() { w.sent = before }()
				w.sent = http.Header{"If-Match": {etag}}
				return change()
			}
			succeeds := func(a answer) {
				t.Helper()
				if a.status >= 300 {
					t.Fatalf("%d %s", a.status, a.body)
				}
			}
			seen := row.read().header.Get("ETag")
			succeeds(row.theirs())
			w.want(as(seen, row.mine), 412, "PreconditionFailed")

			seen = row.read().header.Get("ETag")
			w.amid(func() { // without the header, as older clients do
				sent := w.sent
				w.sent = nil
				succeeds(row.mine())
				w.sent = sent
			})
			w.want(as(seen, row.theirs), 412, "PreconditionFailed")

			succeeds(as("W/"+strings.TrimSuffix(row.read().header.Get("ETag"), `"`)+`-gzip"`, row.theirs)) // as proxies change it
		})
	}

	w.sent = http.Header{"If-Match": {`"anything"`}}
	w.want(w.call(w.root, "CreateAccessKey", "UserName", "ann"), 400, "InvalidInput")
}

// TestNewMemberDoesNotConflictWithPolicyEdit has a user join between the look at a policy and its change.
func TestNewMemberDoesNotConflictWithPolicyEdit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	w.must(w.root, "CreateGroup", "GroupName", "team")
	seen := w.must(w.root, "ListGroupPolicies", "GroupName", "team").header.Get("ETag")
	w.must(w.root, "AddUserToGroup", "GroupName", "team", "UserName", "ann")
	w.sent = http.Header{"If-Match": {seen}}
	w.must(w.root, "PutGroupPolicy", "GroupName", "team", "PolicyName", "own", "PolicyDocument", administrator)
}

// TestNothingIsAppliedThatThePlanDidNotShow has somebody else change a user between a plan and its import.
func TestNothingIsAppliedThatThePlanDidNotShow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	set := from(portable.SetSource("prod"), portable.Document{Users: []portable.User{{Name: "ann"}, {Name: "bob"}}})
	set.Exact, set.Prune = true, true
	if plan, a := w.imports(set); !plan.Applied {
		t.Fatal(a.body)
	}
	set.Users, set.DryRun = set.Users[:1], true
	_, shown := w.imports(set)
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")

	set.DryRun, w.sent = false, http.Header{"If-Match": {shown.header.Get("ETag")}}
	_, a := w.imports(set)
	w.want(a, 412, "PreconditionFailed")
	w.sent = nil
	if got := w.must(w.root, "ListUsers").texts("UserName"); len(got) != 2 {
		t.Errorf("after a plan that is out of date, there are the users %v", got)
	}
	set.DryRun = true
	_, shown = w.imports(set)
	set.DryRun, w.sent = false, http.Header{"If-Match": {shown.header.Get("ETag")}}
	if plan, a := w.imports(set); !plan.Applied {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestAnImportReplacesOnlyWhatThePlanWasMadeFrom has somebody else edit what a plan replaces, before the import and in the
// moment in which it takes effect.
func TestAnImportReplacesOnlyWhatThePlanWasMadeFrom(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		document portable.Document
		edit     func(w *world, n int) answer
	}{
		"a policy": {portable.Document{Policies: []portable.Policy{{Name: "reports", Document: portable.Text(allow("s3:GetObject", "*"))}}}, func(w *world, n int) answer {
			return w.call(w.root, "CreatePolicyVersion", "PolicyArn", home+"policy/reports", "PolicyDocument", allow("s3:PutObject", "arn:aws:s3:::"+strconv.Itoa(n)), "SetAsDefault", "true")
		}},
		"a secret": {portable.Document{Users: []portable.User{{Name: "ann", Secret: "Correct-Horse-7"}}}, func(w *world, n int) answer {
			return w.json(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple-`+strconv.Itoa(n)+`"}`)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			edits := 0
			edit := func() {
				edits++
				sent := w.sent
				w.sent = nil
				w.want(row.edit(w, edits), 200, "")
				w.sent = sent
			}
			set := from(portable.SetSource("prod"), row.document)
			if plan, a := w.imports(set); !plan.Applied {
				t.Fatal(a.body)
			}
			edit()
			for _, others := range []func(){edit, func() { w.amid(edit) }} {
				set.DryRun, w.sent = true, nil
				_, shown := w.imports(set)
				others()
				set.DryRun, w.sent = false, http.Header{"If-Match": {shown.header.Get("ETag")}}
				_, a := w.imports(set)
				w.want(a, 412, "PreconditionFailed")
			}
		})
	}
}
