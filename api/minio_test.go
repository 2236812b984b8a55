package api

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// admin makes a call of MinIO's admin API as its clients do. Bodies that are no text are
// encoded as JSON.
func (w *world) admin(c credentials, method, call string, body any) answer {
	w.t.Helper()
	name, _, _ := strings.Cut(call, "?")
	to := minio.Find(method, "/minio/admin/v3/"+name)
	text, plain := body.(string)
	sent := []byte(text)
	if !plain && body != nil {
		sent, _ = json.Marshal(body)
	}
	var err error
	if to.Encrypted {
		if sent, err = minio.Seal(c.secret, sent, rand.Reader); err != nil {
			w.t.Fatal(err)
		}
	}
	a := w.sendAdmin(c, method, "/minio/admin/v3/"+call, sent)
	if a.status >= 300 {
		var refused struct{ Code, Message string }
		if err := json.Unmarshal([]byte(a.body), &refused); err != nil {
			w.t.Errorf("%s %s: a refusal that is no JSON: %s", method, call, a.body)
		}
		a.code, a.message = refused.Code, refused.Message
	} else if to.Answer == minio.Encrypted {
		opened, err := minio.Open(c.secret, []byte(a.body))
		if err != nil {
			w.t.Fatalf("%s %s: %v", method, call, err)
		}
		a.body = string(opened)
	}
	return a
}

func (w *world) sendAdmin(c credentials, method, path string, body []byte) answer {
	w.t.Helper()
	req, err := http.NewRequest(method, w.http.URL+path, strings.NewReader(string(body)))
	if err != nil {
		w.t.Fatal(err)
	}
	for name, values := range w.sent {
		req.Header[name] = values
	}
	who := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(c.id), Secret: c.secret, Token: c.token}
	if err := sigv4.Sign(req, who, "", sigv4.S3, sigv4.HexBody(body), iam.At(w.now())); err != nil {
		w.t.Fatal(err)
	}
	return w.do(req)
}

// admins makes calls that have to go through, and returns the last answer.
func (w *world) admins(c credentials, method, call string, body any) map[string]any {
	w.t.Helper()
	a := w.admin(c, method, call, body)
	if a.status != http.StatusOK && a.status != http.StatusNoContent {
		w.t.Fatalf("%s %s: %d %s", method, call, a.status, a.body)
	}
	got := map[string]any{}
	if a.body != "" {
		if err := json.Unmarshal([]byte(a.body), &got); err != nil {
			w.t.Fatalf("%s %s: %v: %s", method, call, err, a.body)
		}
	}
	return got
}

type object = map[string]any

const logsPolicy = `{
  "Version": "2012-10-17",
  "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::logs/*"]}]
}`

// TestTerraformForMinIO plays the calls of the provider aminueza/minio: create, read, a plan
// without differences, update and destroy.
func TestTerraformForMinIO(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	root := w.root
	none := object{"Version": "", "Statement": nil}

	w.admins(root, "GET", "info", nil)
	w.admins(root, "PUT", "add-user?accessKey=alice", object{"secretKey": "minio12345", "status": "enabled"})
	w.admins(root, "PUT", "add-canned-policy?name=logs", logsPolicy)
	w.admins(root, "PUT", "update-group-members", object{"group": "devs", "members": []string{}, "groupStatus": "", "isRemove": false})
	w.admins(root, "PUT", "set-group-status?group=devs&status=enabled", nil)
	w.admins(root, "PUT", "update-group-members", object{"group": "devs", "members": []string{"alice"}})
	w.admins(root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"logs"}, "user": "alice"})
	w.admins(root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"logs", "readonly"}, "user": "alice"})
	w.admins(root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"logs"}, "group": "devs"})
	made := w.admins(root, "PUT", "add-service-account", object{"targetUser": "alice", "name": "app", "description": "the app", "policy": none})["credentials"].(object)
	app := credentials{made["accessKey"].(string), made["secretKey"].(string), ""}
	w.must(app, "GetCallerIdentity")

	read := func() object {
		policy := w.admins(root, "GET", "info-canned-policy?name=logs&v=2", nil)
		user := w.admins(root, "GET", "user-info?accessKey=alice", nil)
		group := w.admins(root, "GET", "group?group=devs", nil)
		key := w.admins(root, "GET", "info-service-account?accessKey="+app.id, nil)
		delete(policy, "UpdateDate")
		return object{"policy": policy["Policy"], "user": user, "group": group, "key": key}
	}
	is := read()
	var document any
	if err := json.Unmarshal([]byte(logsPolicy), &document); err != nil || !reflect.DeepEqual(is["policy"], document) {
		t.Errorf("another policy than was written: %v, %v", is["policy"], err)
	}
	if user := is["user"].(object); user["status"] != "enabled" || user["policyName"] != "logs,readonly" || !reflect.DeepEqual(user["memberOf"], []any{"devs"}) {
		t.Errorf("user %v", user)
	}
	if group := is["group"].(object); group["status"] != "enabled" || group["policy"] != "logs" || !reflect.DeepEqual(group["members"], []any{"alice"}) {
		t.Errorf("group %v", group)
	}
	if key := is["key"].(object); key["accountStatus"] != "on" || key["parentUser"] != "alice" || key["name"] != "app" || key["description"] != "the app" || key["impliedPolicy"] != true {
		t.Errorf("service account %v", key)
	}
	if again := read(); !reflect.DeepEqual(is, again) {
		t.Errorf("a plan would show a difference:\n%v\n%v", is, again)
	}

	w.admins(root, "PUT", "add-canned-policy?name=logs", strings.Replace(logsPolicy, "logs/*", "logs/2026/*", 1))
	w.admins(root, "POST", "update-service-account?accessKey="+app.id, object{"newName": "app2", "newDescription": "another", "newStatus": "off", "newPolicy": none})
	is = read()
	if key := is["key"].(object); key["accountStatus"] != "off" || key["name"] != "app2" || key["description"] != "another" {
		t.Errorf("updated service account %v", key)
	}

	w.admins(root, "DELETE", "delete-service-account?accessKey="+app.id, nil)
	w.admins(root, "POST", "idp/builtin/policy/detach", object{"policies": []string{"logs", "readonly"}, "user": "alice"})
	w.admins(root, "PUT", "update-group-members", object{"group": "devs", "members": []string{"alice"}, "isRemove": true})
	w.admins(root, "POST", "idp/builtin/policy/detach", object{"policies": []string{"logs"}, "group": "devs"})
	w.admins(root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"readonly"}, "group": "devs"})
	w.admins(root, "PUT", "update-group-members", object{"group": "devs", "members": []string{}, "isRemove": true})
	w.admins(root, "DELETE", "remove-user?accessKey=alice", nil)
	w.admins(root, "DELETE", "remove-canned-policy?name=logs", nil)
	for call, code := range map[string]string{
		"user-info?accessKey=alice": "XMinioAdminNoSuchUser", "info-canned-policy?name=logs&v=2": "XMinioAdminNoSuchPolicy", "group?group=devs": "XMinioAdminNoSuchGroup",
	} {
		w.want(w.admin(root, "GET", call, nil), 404, code)
	}
	if a := w.admin(root, "GET", "group?group=devs", nil); !strings.Contains(a.message, "group does not exist") {
		t.Errorf("the provider does not recognise %q", a.message)
	}
}

// TestReplacedPoliciesDoNotCount replaces as many policies as a user may have.
func TestReplacedPoliciesDoNotCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice")
	for i := range 10 {
		name := fmt.Sprint("p", i)
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", logsPolicy)
		w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/"+name)
	}
	w.admins(w.root, "PUT", "set-user-or-group-policy?userOrGroup=alice&isGroup=false&policyName=readonly,p3", nil)
	if has := w.admins(w.root, "GET", "user-info?accessKey=alice", nil)["policyName"]; has != "p3,readonly" {
		t.Errorf("alice has %v", has)
	}
}

// TestExpiredAttachmentStaysExpired when MinIO's tools give a user another policy: Terraform and consoles then name all that there were.
// Whoever asks for the one alone gets it anew.
func TestExpiredAttachmentStaysExpired(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	for _, row := range []struct {
		call, also string
		body       any
		ended      bool
	}{
		{"POST idp/builtin/policy/attach", "writeonly", object{"user": "alice", "policies": []string{"readonly", "writeonly"}}, true},
		{"PUT set-user-or-group-policy?userOrGroup=alice&policyName=readonly,writeonly", "writeonly", nil, true},
		{"PUT set-user-or-group-policy?userOrGroup=alice&policyName=readonly", "", nil, false},
		{"POST idp/builtin/policy/attach", "", object{"user": "alice", "policies": []string{"readonly"}}, false},
	} {
		w.user("alice")
		w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/readonly", "Expires", w.now().Add(time.Hour).UTC().Format(time.RFC3339))
		w.pass(2 * time.Hour)
		method, call, _ := strings.Cut(row.call, " ")
		w.admins(w.root, method, call, row.body)
		alice, _ := w.store.View().User(account, "alice")
		if ended := len(alice.AttachedUntil) == 1; ended != row.ended || row.also != "" && !slices.ContainsFunc(alice.Attached, func(arn iam.ARN) bool { return strings.HasSuffix(string(arn), row.also) }) {
			t.Errorf("%s %v: alice has %q, and for a time %v", row.call, row.body, alice.Attached, alice.AttachedUntil)
		}
		w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	}
}

// TestPoliciesOfOneNameGoTogether: MinIO's tools have only the name, which one of the account may share with one of the store.
func TestPoliciesOfOneNameGoTogether(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := w.must(w.root, "CreatePolicy", "PolicyName", "auditor", "PolicyDocument", logsPolicy).text("Arn")
	for call, body := range map[string]any{
		"POST idp/builtin/policy/detach":                                     object{"user": "alice", "policies": []string{"auditor"}},
		"PUT set-user-or-group-policy?userOrGroup=alice&policyName=readonly": nil,
	} {
		w.user("alice")
		for _, arn := range []string{own, "arn:aws:iam::aws:policy/auditor"} {
			w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", arn)
		}
		method, call, _ := strings.Cut(call, " ")
		w.admins(w.root, method, call, body)
		if alice, _ := w.store.View().User(account, "alice"); strings.Contains(fmt.Sprint(alice.Attached), "auditor") {
			t.Errorf("after %s alice has %q", call, alice.Attached)
		}
		w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	}
}

// TestQuotasOfMinIOsTools are limits of a bucket, whose others stay.
func TestQuotasOfMinIOsTools(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	read := func() any { return w.admins(w.root, "GET", "get-bucket-quota?bucket=photos", nil)["size"] }
	if size := read(); size != 0.0 {
		t.Errorf("without a quota: %v", size)
	}
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"requests_per_second":5}`)
	w.admins(w.root, "PUT", "set-bucket-quota?bucket=photos", object{"quota": 5000, "size": 5000, "quotatype": "hard"})
	if size := read(); size != 5000.0 {
		t.Errorf("after set: %v", size)
	}
	w.admins(w.root, "PUT", "set-bucket-quota?bucket=photos", object{"quota": 0, "quotatype": ""})
	if left := w.mustJSON(w.root, "GET", "/v1/buckets/photos", "")["limits"]; read() != 0.0 || left.(object)["requests_per_second"] != 5.0 {
		t.Errorf("after clear: %v, other limits: %v", read(), left)
	}
	for name, row := range map[string]struct {
		quota  object
		status int
	}{
		"a type that there is none of":   {object{"quota": 5, "quotatype": "fifo"}, 400},
		"a rate":                         {object{"size": 5, "rate": 5, "quotatype": "hard"}, 501},
		"other requests a second":        {object{"size": 5, "requests": 6, "quotatype": "hard"}, 501},
		"as many requests as there were": {object{"size": 5, "requests": 5, "quotatype": "hard"}, 200},
	} {
		if a := w.admin(w.root, "PUT", "set-bucket-quota?bucket=photos", row.quota); a.status != row.status {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}

// TestMinIOsFormsOfPoliciesAreTaken has policies as MinIO's tools write them.
func TestMinIOsFormsOfPoliciesAreTaken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for name, text := range map[string]string{
		"empty": `{"ID":"","Version":"2012-10-17","Statement":[{"Sid":"","Effect":"Allow","Action":["s3:*"],"NotAction":[],"Resource":["arn:aws:s3:::*"]}]}`,
		"admin": `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["admin:*"]}]}`,
	} {
		if a := w.admin(w.root, "PUT", "add-canned-policy?name="+name, text); a.status != 200 {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}

// TestMinIOPoliciesGrantNoAdministration writes what allows everything in MinIO, in every form.
func TestMinIOPoliciesGrantNoAdministration(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	statement := func(text string) string {
		return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow",` + text + `}]}`
	}
	for text, refused := range map[string]bool{
		`"Action":"*","Resource":"*"`:                                     true,
		`"Action":["s3:GetObject","*"],"Resource":"arn:aws:*"`:            true,
		`"NotAction":"s3:DeleteObject","Resource":"*"`:                    true,
		`"Action":"*","Resource":["arn:aws:s3:::a/*","*"]`:                true,
		`"Action":"*","NotResource":"arn:aws:s3:::a/*"`:                   true,
		`"Action":"*","Resource":"arn:aws:s3:::a/*"`:                      false,
		`"Action":"s3:*","Resource":"*"`:                                  false,
		`"NotAction":"s3:PutObject","Resource":"arn:aws:s3:::a/*"`:        false,
		`"Action":["s3:*","admin:*"],"Resource":["arn:aws:s3:::*","*"]`:   false,
		`"Action":"iam:GetUser","Resource":"arn:aws:iam::*:user/someone"`: false,
	} {
		a := w.admin(w.root, "PUT", "add-canned-policy?name=p", statement(text))
		if refused && (a.code != "XMinioMalformedIAMPolicy" || !strings.Contains(a.message, `"s3:*"`)) || !refused && a.status != 200 {
			t.Errorf("%s: %d %s", text, a.status, a.body)
		}
	}
}

// TestDenyOnMinIOOnlyKeysIsRejected: such a statement would deny nothing here.
func TestDenyOnMinIOOnlyKeysIsRejected(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	ada := w.user("ada", allow("s3:*", "*"))
	key := w.admins(ada, "PUT", "add-service-account", object{})["credentials"].(object)["accessKey"].(string)
	for _, condition := range []string{`"StringEquals":{"jwt:groups":"guests"}`, `"StringLike":{"LDAP:username":"x*"}`, `"StringEquals":{"s3:prefix":"${jwt:sub}"}`} {
		text := `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::photos","arn:aws:s3:::photos/*"],"Condition":{` + condition + `}}]}`
		for call, a := range map[string]answer{
			"a policy":                    w.admin(w.root, "PUT", "add-canned-policy?name=p", text),
			"a service account":           w.admin(ada, "PUT", "add-service-account", object{"policy": json.RawMessage(text)}),
			"a change of service account": w.admin(ada, "POST", "update-service-account?accessKey="+key, object{"newPolicy": json.RawMessage(text)}),
		} {
			if a.code != "XMinioMalformedIAMPolicy" || !strings.Contains(a.message, "only MinIO provides") {
				t.Errorf("%s with %s: %d %s", call, condition, a.status, a.body)
			}
		}
	}
}

// TestRefusalsOfMinIOsCalls holds the codes by which clients decide what to do.
func TestRefusalsOfMinIOsCalls(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	w.must(w.root, "CreateGroup", "GroupName", "devs")
	w.must(w.root, "AddUserToGroup", "GroupName", "devs", "UserName", "alice")
	w.must(w.root, "CreatePolicy", "PolicyName", "logs", "PolicyDocument", logsPolicy)
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::"+string(account)+":policy/logs")
	policies := func(user string, names ...string) object { return object{"policies": names, "user": user} }
	for _, row := range []struct {
		call   string
		body   any
		status int
		code   string
	}{
		{"PUT set-user-status?accessKey=x&status=disabled", nil, 404, "XMinioAdminNoSuchUser"},
		{"DELETE remove-user?accessKey=x", nil, 404, "XMinioAdminNoSuchUser"},
		{"PUT add-user?accessKey=ab", object{"secretKey": "Bob-secret-22"}, 400, "XMinioAdminInvalidAccessKey"},
		{"PUT add-user?accessKey=short", object{"secretKey": "abc"}, 400, "XMinioAdminInvalidSecretKey"},
		{"PUT add-user?accessKey=ALICE", object{"secretKey": "Bob-secret-22"}, 409, "EntityAlreadyExists"},
		{"PUT add-canned-policy?name=LOGS", strings.Replace(logsPolicy, "logs", "mail", 1), 409, "EntityAlreadyExists"},
		{"DELETE remove-canned-policy?name=LOGS", nil, 200, ""},
		{"POST idp/builtin/policy/attach", policies("alice", "LOGS"), 404, "XMinioAdminNoSuchPolicy"},
		{"PUT update-group-members", object{"group": "DEVS", "members": []string{"alice"}}, 409, "EntityAlreadyExists"},
		{"PUT update-group-members", object{"group": "new", "members": []string{"x"}}, 404, "XMinioAdminNoSuchUser"},
		{"GET group?group=new", nil, 404, "XMinioAdminNoSuchGroup"}, // nothing is half done
		{"PUT update-group-members", object{"group": "devs", "isRemove": true}, 400, "XMinioAdminGroupNotEmpty"},
		{"DELETE remove-canned-policy?name=logs", nil, 400, "XMinioIAMPolicyInUse"},
		{"DELETE remove-canned-policy?name=x", nil, 200, ""},
		{"PUT add-canned-policy?name=a,b", logsPolicy, 400, "PolicyInvalidName"},
		{"PUT add-canned-policy?name=x", `{"Version":"2012-10-17"}`, 400, "XMinioMalformedIAMPolicy"},
		{"GET info-canned-policy?name=consoleAdmin&v=2", nil, 404, "XMinioAdminNoSuchPolicy"},
		{"POST idp/builtin/policy/attach", policies("alice", "logs"), 400, "XMinioAdminPolicyChangeAlreadyApplied"},
		{"POST idp/builtin/policy/detach", policies("alice", "readonly"), 400, "XMinioAdminPolicyChangeAlreadyApplied"},
		{"POST idp/builtin/policy/attach", policies("alice", "x"), 404, "XMinioAdminNoSuchPolicy"},
		{"POST idp/builtin/policy/attach", policies("x", "logs"), 404, "XMinioAdminNoSuchUser"},
		{"GET info-service-account?accessKey=NOSUCHKEY", nil, 404, "XMinioInvalidIAMCredentials"},
		{"GET info-access-key?accessKey=NOSUCHKEY", nil, 404, "XMinioAdminNoSuchAccessKey"},
		{"GET temporary-account-info?accessKey=NOSUCHKEY", nil, 404, "XMinioAdminNoSuchAccessKey"},
		{"GET list-service-accounts?user=x", nil, 404, "XMinioAdminNoSuchUser"},
		{"PUT add-service-account", object{}, 400, "InvalidInput"},
		{"PUT add-service-account", object{"targetUser": "alice"}, 403, "AccessDenied"},
	} {
		method, call, _ := strings.Cut(row.call, " ")
		a := w.admin(w.root, method, call, row.body)
		if a.status != row.status || a.code != row.code {
			t.Errorf("%s: %d %s %s, want %d %s", row.call, a.status, a.code, a.message, row.status, row.code)
		}
		if row.call == "PUT add-service-account" && row.status == 403 && !strings.Contains(a.message, "manage_service_accounts") {
			t.Errorf("the refusal does not name the setting: %s", a.message)
		}
	}
	// After exactly this message clients ask for the caller's own keys.
	if a := w.admin(alice, "GET", "list-access-keys-bulk?all=true&listType=all", nil); a.status != 403 || a.message != "Access Denied." {
		t.Errorf("all keys: %d %s", a.status, a.message)
	}
	own := w.admins(alice, "PUT", "add-service-account", object{"accessKey": "SVCALICE0001", "secretKey": "svc-secret-0001", "expiration": "1970-01-01T00:00:00Z"})
	if again := w.admins(alice, "PUT", "add-service-account", object{"accessKey": "SVCALICE0001", "secretKey": "svc-secret-0001"}); !reflect.DeepEqual(own, again) {
		t.Errorf("a retry answers %v, the first time %v", again, own)
	}
	if keys := w.admins(alice, "GET", "list-access-keys-bulk?listType=all", nil); len(keys["alice"].(object)["serviceAccounts"].([]any)) != 1 {
		t.Errorf("own keys %v", keys)
	}
}

func TestUnsupportedMinIOCallNamesAlternative(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for call, remedy := range map[string]string{
		"GET export-iam": "`doorward export`", "PUT import-iam-v2": "`doorward import minio FILE`", "GET idp-config/ldap": "ldap.url",
		"GET idp-config/openid": "create-open-id-connect-provider", "POST heal/": "its own tools",
	} {
		method, name, _ := strings.Cut(call, " ")
		if a := w.admin(w.root, method, name, nil); a.status != 501 || a.code != "NotImplemented" || !strings.Contains(a.message, remedy) {
			t.Errorf("%s: %d %s %s, want %s", call, a.status, a.code, a.message, remedy)
		}
	}
}

// TestSignaturesOfMinIOsClients holds who gets in with a region that is empty.
func TestSignaturesOfMinIOsClients(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	w.want(w.admin(credentials{w.root.id, "another secret", ""}, "GET", "groups", nil), 403, "SignatureDoesNotMatch")
	w.want(w.admin(credentials{"AKIANOBODYNOBODYNOBO", "secret", ""}, "GET", "groups", nil), 403, "InvalidAccessKeyId")

	body, _ := minio.Seal(w.root.secret, []byte(`{"secretKey":"Alice-secret-1"}`), rand.Reader)
	for name, change := range map[string]func(*http.Request){
		"another body than was signed": func(r *http.Request) { r.Body = http.NoBody; r.ContentLength = 0 },
		"no hash of the body":          func(r *http.Request) { r.Header.Del("X-Amz-Content-Sha256") },
		"no signature":                 func(r *http.Request) { r.Header.Del("Authorization") },
		"a path of the IAM API":        func(r *http.Request) { r.URL.Path = "/v1/users" },
	} {
		req, _ := http.NewRequest("PUT", w.http.URL+"/minio/admin/v3/add-user?accessKey=alice", strings.NewReader(string(body)))
		who := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(w.root.id), Secret: w.root.secret}
		if err := sigv4.Sign(req, who, "", sigv4.S3, sigv4.HexBody(body), iam.At(w.now())); err != nil {
			t.Fatal(err)
		}
		change(req)
		if a := w.do(req); a.status < 400 {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	// Clients may sign for any region to read. The key that a sidecar has for an administrator's S3 requests changes nothing here.
	for _, region := range []string{"us-east-1", "eu-west-1", "minio"} {
		for _, to := range minio.Calls {
			method, name, _ := strings.Cut(to.Name, " ")
			req, _ := http.NewRequest(method, w.http.URL+"/minio/admin/v3/"+name+"?accessKey=alice&name=p&group=g&status=enabled&bucket=b&userOrGroup=alice&user=alice", nil)
			who := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(w.root.id), Secret: w.root.secret}
			if err := sigv4.Sign(req, who, region, sigv4.S3, sigv4.HexBody(nil), iam.At(w.now())); err != nil {
				t.Fatal(err)
			}
			a := w.do(req)
			refused := a.status == 400 && strings.Contains(a.body, "AuthorizationHeaderMalformed") && strings.Contains(a.body, "empty region")
			if refused != (method != "GET") {
				t.Errorf("%s signed for region %s: %d %s", to.Name, region, a.status, a.body)
			}
			if to.Answer == minio.Encrypted && a.status == 200 && json.Valid([]byte(a.body)) {
				t.Errorf("%s answers in the clear: %s", to.Name, a.body)
			}
		}
	}
	req, _ := http.NewRequest("GET", w.http.URL+"/minio/admin/v3/groups", nil)
	if err := sigv4.Presign(req, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(w.root.id), Secret: w.root.secret}, "", sigv4.S3, 60, iam.At(w.now())); err != nil {
		t.Fatal(err)
	}
	if a := w.do(req); a.status != 403 {
		t.Errorf("a presigned URL: %d %s", a.status, a.body)
	}
	w.want(w.admin(w.root, "PUT", "add-user?accessKey=alice", "no JSON"), 400, "XMinioAdminConfigBadJSON")
	if a := w.sendAdmin(w.root, "PUT", "/minio/admin/v4/add-user?accessKey=alice", []byte("not encrypted")); !strings.Contains(a.body, "XMinioAdminConfigBadJSON") {
		t.Errorf("a body in the clear: %s", a.body)
	}
	if a := w.sendAdmin(w.root, "PUT", "/minio/admin/v3/add-user?accessKey=alice", make([]byte, call.MaxBody+1)); a.status != 413 {
		t.Errorf("a body over the limit: %d", a.status)
	}

	bob := w.user("bob", allow("iam:ListGroups", "*"))
	session := sessionOf(w.must(bob, "AssumeRole"))
	w.admin(session, "GET", "groups", nil)
	w.admins(session, "GET", "info", nil)
	for path, status := range map[string]int{"live": 200, "ready": 200, "cluster": 200, "other": 404} {
		if resp, err := w.http.Client().Get(w.http.URL + "/minio/health/" + path + "?" + url.Values{}.Encode()); err != nil || resp.StatusCode != status {
			t.Errorf("health %s: %v, %v", path, resp, err)
		} else {
			resp.Body.Close()
		}
	}
}

// TestMinIOsCallsAreInTheAuditLog looks for the caller, the target and what was asked of it,
// and for no secret.
func TestMinIOsCallsAreInTheAuditLog(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w, dir := audited(t)
	bob := w.user("bob")
	const secret = "Planted-secret-1"
	w.admins(w.root, "PUT", "add-user?accessKey=alice", object{"secretKey": secret, "status": "enabled"})
	w.admins(w.root, "PUT", "add-canned-policy?name=logs", logsPolicy)
	w.admins(w.root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"logs"}, "user": "alice"})
	w.admins(bob, "PUT", "add-service-account", object{"accessKey": "SVCBOB000001", "secretKey": secret})
	w.admins(bob, "POST", "update-service-account?accessKey=SVCBOB000001", object{"newSecretKey": secret + "2", "newStatus": "off"})
	w.admin(bob, "DELETE", "remove-user?accessKey=alice", nil)
	found := map[string]map[string]string{}
	for _, r := range w.recorded(dir) {
		text, _ := json.Marshal(r)
		if strings.Contains(string(text), secret) {
			t.Errorf("a secret is recorded: %s", text)
		}
		found[r.Action+" "+r.Outcome] = r.Parameters
		if strings.Contains(r.Action, "minio") && r.Outcome == "ok" && (r.Index == 0 || r.Before == r.After || r.Caller == "") {
			t.Errorf("%+v", r)
		}
	}
	for call, want := range map[string]map[string]string{
		"PUT /minio/admin/add-user ok":                   {"accessKey": "alice", "secretKey": hidden, "status": "enabled"},
		"PUT /minio/admin/add-canned-policy ok":          {"name": "logs", "PolicyDocument": logsPolicy},
		"POST /minio/admin/idp/builtin/policy/attach ok": {"user": "alice", "policies": `["logs"]`},
		"PUT /minio/admin/add-service-account ok":        {"accessKey": "SVCBOB000001", "secretKey": hidden},
		"POST /minio/admin/update-service-account ok":    {"accessKey": "SVCBOB000001", "newSecretKey": hidden, "newStatus": "off"},
		"DELETE /minio/admin/remove-user AccessDenied":   {"accessKey": "alice"},
	} {
		if !reflect.DeepEqual(found[call], want) {
			t.Errorf("%s: %v, want %v", call, found[call], want)
		}
	}
}

// TestAFloodOfEncryptedBodiesHoldsNothingUp keeps the only turn to open a body taken, sends
// more requests than may wait, and counts the other calls that are answered meanwhile.
func TestAFloodOfEncryptedBodiesHoldsNothingUp(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.user("bob", allow("iam:GetUser", "*"))
	taken, release := make(chan struct{}), make(chan struct{})
	go w.server.minio.Do(t.Context(), func() ([]byte, error) {
		close(taken)
		<-release
		return nil, nil
	})
	<-taken
	const flood = 100
	answers := make(chan answer, flood)
	for range flood {
		go func() {
			answers <- w.sendAdmin(bob, "PUT", "/minio/admin/v3/add-user?accessKey=alice", []byte("a body"))
		}()
	}
	busy := 0
	for range flood - 32 { // the others wait for their turn
		if a := <-answers; a.status == 503 && strings.Contains(a.body, "SlowDown") {
			busy++
		} else {
			t.Errorf("%d %s", a.status, a.body)
		}
	}
	for range 100 {
		w.must(bob, "GetUser", "UserName", "bob")
	}
	// Nobody gets so far without the right signature.
	w.want(w.admin(credentials{bob.id, "wrong", ""}, "GET", "groups", nil), 403, "SignatureDoesNotMatch")
	close(release)
	for range 32 {
		if a := <-answers; a.status != 400 {
			t.Errorf("after the flood: %d %s", a.status, a.body)
		}
	}
	if busy != flood-32 {
		t.Errorf("%d of %d were refused at once", busy, flood)
	}
}

// TestAGroupIsDisabledByTheRightPolicy: whoever may make policies alone could make one that has the name of the one by
// which groups are disabled, and allows everything.
func TestAGroupIsDisabledByTheRightPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "devs")
	w.must(w.root, "CreatePolicy", "PolicyName", "minio-disabled-group", "PolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}`)
	if a := w.admin(w.root, "PUT", "set-group-status?group=devs&status=disabled", nil); a.status != 400 || !strings.Contains(a.message, "minio-disabled-group") {
		t.Errorf("disabled by another policy: %d %s", a.status, a.body)
	}
	w.must(w.root, "AttachGroupPolicy", "GroupName", "devs", "PolicyArn", "arn:aws:iam::000000000000:policy/minio-disabled-group")
	if g := w.admins(w.root, "GET", "group?group=devs", nil); g["status"] != "enabled" || g["policy"] != "minio-disabled-group" {
		t.Errorf("with another policy of that name: %v", g)
	}
}

// TestAPolicyIsTakenAwayAsTerraformDoes sends the document without version and statements, which stands for none. Without the
// field, the policy stays, and nobody gains by it.
func TestAPolicyIsTakenAwayAsTerraformDoes(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	alice := w.user("alice", allow("*", "*"))
	made := w.admins(alice, "PUT", "add-service-account", object{"policy": json.RawMessage(allow("doorward:*", "*"))})["credentials"].(object)
	key := credentials{made["accessKey"].(string), made["secretKey"].(string), ""}
	change := func(by credentials, policy any) answer {
		body := object{"newDescription": "d"}
		if policy != nil {
			body["newPolicy"] = policy
		}
		return w.admin(by, "POST", "update-service-account?accessKey="+key.id, body)
	}
	for _, stays := range []any{nil, json.RawMessage("null")} {
		w.want(change(alice, stays), 204, "")
		w.want(w.call(key, "ListUsers"), 403, "AccessDenied")
	}
	none := object{"Version": "", "Statement": nil}
	if a := change(key, none); a.status != 403 {
		t.Errorf("a service account takes its own policy away: %d %s", a.status, a.body)
	}
	w.want(w.call(key, "ListUsers"), 403, "AccessDenied")
	w.want(change(w.root, none), 204, "")
	w.must(key, "ListUsers")
	if got := w.admins(w.root, "GET", "info-service-account?accessKey="+key.id, nil); got["impliedPolicy"] != true {
		t.Errorf("a plan shows a difference: %v", got)
	}
}
