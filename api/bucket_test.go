package api

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// newBucketWorld knows the host name of an S3 server.
func newBucketWorld(t *testing.T) *world {
	t.Helper()
	return newWorldAs(t, call.Config{Endpoints: []string{"s3.example.org"}})
}

// s3 sends a call of S3 as a gateway passes it on.
func (w *world) s3(c credentials, method, path, body string) answer {
	w.t.Helper()
	defer func(sent http.Header) { w.sent = sent }(w.sent)
	if w.sent = w.sent.Clone(); w.sent == nil {
		w.sent = http.Header{}
	}
	w.sent.Set(witnessHeader, hex.EncodeToString([]byte(aGateway)))
	return w.send(c, sigv4.S3, method, path, "application/octet-stream", []byte(body))
}

// tenant makes a user of another account, with an access key.
func (w *world) tenant(name, document string) credentials {
	w.t.Helper()
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"111111111111","name":"other"}`)
	defer func(operator credentials) { w.root = operator }(w.root)
	w.root = credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	return w.user(name, document)
}

// bucketPolicy is a bucket policy of one statement for the bucket photos.
func bucketPolicy(effect, principal, actions string) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":%q,"Principal":%s,"Action":%q,"Resource":["arn:aws:s3:::photos","arn:aws:s3:::photos/*"]}]}`,
		effect, principal, actions)
}

var publicRead = bucketPolicy("Allow", `"*"`, "s3:GetObject")

// bucketMatrix has the permission that each call needs, and how to make it.
var bucketMatrix = map[string]struct{ Method, Path, Body, Permission string }{
	"CreateBucket":          {"PUT", "/photos", "", "s3:CreateBucket"},
	"DeleteBucket":          {"DELETE", "/photos", "", "s3:DeleteBucket"},
	"PutBucketPolicy":       {"PUT", "/photos?policy", publicRead, "s3:PutBucketPolicy"},
	"GetBucketPolicy":       {"GET", "/photos?policy", "", "s3:GetBucketPolicy"},
	"DeleteBucketPolicy":    {"DELETE", "/photos?policy", "", "s3:DeleteBucketPolicy"},
	"GetBucketPolicyStatus": {"GET", "/photos?policyStatus", "", "s3:GetBucketPolicyStatus"},

	"PutPublicAccessBlock":    {"PUT", "/photos?publicAccessBlock", "<PublicAccessBlockConfiguration/>", "s3:PutBucketPublicAccessBlock"},
	"GetPublicAccessBlock":    {"GET", "/photos?publicAccessBlock", "", "s3:GetBucketPublicAccessBlock"},
	"DeletePublicAccessBlock": {"DELETE", "/photos?publicAccessBlock", "", "s3:PutBucketPublicAccessBlock"},
}

// TestEachCallOnABucketNeedsExactlyItsPermission asks with no permission, with every other
// one, with its own on another bucket, and with exactly its own, by the caller's policies and
// by the bucket's.
func TestEachCallOnABucketNeedsExactlyItsPermission(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name := range bucket.Operations {
		if bucketMatrix[name].Method == "" {
			t.Errorf("%s is not in the matrix", name)
		}
	}
	// A bucket's Allow is not enough where a session policy, or a service account's own, cuts.
	unlimited := map[string]bool{"a user": true, "a member of a group": true, "an administrator within a boundary": true, "a role": true}
	for _, h := range holders {
		t.Run(h.name, func(t *testing.T) {
			w, callers := newBucketWorld(t), 0
			for name, row := range bucketMatrix {
				allowed := func(with, document, policy string, want bool) {
					t.Helper()
					w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: policy}})
					callers++
					who := h.make(w, fmt.Sprint("caller-", callers), document)
					if a := w.s3(who, row.Method, row.Path, row.Body); (a.code != "AccessDenied") != want || a.status == 500 {
						t.Errorf("%s with %s: %d %s", name, with, a.status, a.body)
					}
				}
				const bucket = "arn:aws:s3:::photos"
				allowed("no permission", allow("iam:*", "*"), "", false)
				allowed("every other", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":"`+row.Permission+`","Resource":"*"}]}`, "", false)
				allowed("another bucket", allow(row.Permission, "arn:aws:s3:::photos2"), "", false)
				allowed("the objects", allow(row.Permission, bucket+"/*"), "", false)
				allowed("exactly its own", allow(row.Permission, bucket), "", true)
				if name == "CreateBucket" { // which no bucket policy is asked about
					continue
				}
				allowed("a Deny of the bucket", allow("s3:*", "*"), bucketPolicy("Deny", `"*"`, row.Permission), false)
				allowed("the bucket's Allow", allow("iam:GetUser", "*"), bucketPolicy("Allow", `"*"`, row.Permission), unlimited[h.name])
				allowed("the bucket's Allow for the account", allow("iam:GetUser", "*"), bucketPolicy("Allow", `{"AWS":"000000000000"}`, row.Permission), false)
			}
		})
	}
}

// TestBucketsBelongToTheAccountThatMadeThem plays the calls of a gateway.
func TestBucketsBelongToTheAccountThatMadeThem(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	alice, bob := w.user("alice", allow("s3:*", "*")), w.tenant("bob", allow("s3:*", "*"))
	const home, foreign = string(account), "111111111111"
	for _, step := range []struct {
		name, state, path string
		who               credentials
		status            int
		code              string
		owner             string // of the record; empty: there is none
	}{
		{"a new bucket", "", "/one", bob, 200, "", foreign},
		{"again, as the server does not have it yet", "", "/one", bob, 200, "", foreign},
		{"a foreign name", "", "/one", alice, 409, "BucketAlreadyExists", foreign},
		{"a foreign name that the server has", "exists", "/one", alice, 409, "BucketAlreadyExists", foreign},
		{"one's own that the server has", "exists", "/one", bob, 409, "BucketAlreadyOwnedByYou", foreign},
		{"one without a record is the first account's", "exists", "/old", bob, 409, "BucketAlreadyExists", ""},
		{"also for that account itself", "exists", "/old", alice, 409, "BucketAlreadyOwnedByYou", ""},
		{"a foreigner takes nothing back", "refused", "/one", alice, 200, "", foreign},
		{"nor does the owner by another request", "refused", "/one", bob, 200, "", foreign},
		{"a misspelt state", "exist", "/two", bob, 400, "InvalidArgument", ""},
		{"another bucket", "", "/two", alice, 200, "", home},
	} {
		w.pass(1e9) // or the signature would be that of the step before
		w.sent = http.Header{}
		if step.state != "" {
			w.sent.Set(stateHeader, step.state)
		}
		a := w.s3(step.who, "PUT", step.path, "")
		record, _ := w.store.View().Bucket(step.path[1:])
		owner := ""
		if record != nil {
			owner = string(record.Account)
		}
		if a.status != step.status || a.code != step.code || owner != step.owner {
			t.Errorf("%s: %d %s, owner %q; want %d %s, %q", step.name, a.status, a.body, owner, step.status, step.code, step.owner)
		}
		if step.status == 200 && step.state == "" && a.header.Get("X-Doorward-Index") == "" {
			t.Errorf("%s: no index", step.name)
		}
	}
}

// TestOnlyTheRequestThatMadeARecordTakesItBack has the S3 server refuse a bucket.
func TestOnlyTheRequestThatMadeARecordTakesItBack(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	alice := w.user("alice", allow("s3:*", "*"))
	create := func(state string) {
		t.Helper()
		w.sent = http.Header{}
		if state != "" {
			w.sent.Set(stateHeader, state)
		}
		w.want(w.s3(alice, "PUT", "/photos", ""), 200, "")
	}
	recorded := func(when string, want bool) {
		t.Helper()
		if _, ok := w.store.View().Bucket("photos"); ok != want {
			t.Errorf("%s: a record %v, want %v", when, ok, want)
		}
	}
	create("")
	create("") // the answer was lost
	recorded("made", true)
	create("refused")
	create("refused")
	recorded("refused", false)

	create("")
	w.pass(1e9)
	create("") // the client tries again
	w.pass(-1e9)
	create("refused")
	recorded("the first try was refused, the second was not", true)

	w.pass(1e9)
	w.sent = nil
	w.want(w.s3(alice, "PUT", "/photos?policy", publicRead), 204, "")
	create("refused")
	recorded("a policy was set meanwhile", true)
	w.sent = nil
	w.want(w.s3(alice, "PUT", "/photos", ""), 200, "") // of the same request, which has been answered
	w.pass(1e9)
	w.want(w.s3(alice, "PUT", "/photos", ""), 409, "BucketAlreadyOwnedByYou") // it would lose its policy
}

func TestBucketPolicies(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	alice, bob := w.user("alice", allow("s3:*", "*")), w.tenant("bob", allow("s3:*", "*"))
	w.want(w.s3(alice, "GET", "/photos?policy", ""), 404, "NoSuchBucketPolicy")
	w.want(w.s3(alice, "DELETE", "/photos?policy", ""), 204, "")
	for range 2 {
		w.want(w.s3(alice, "PUT", "/photos?policy", publicRead), 204, "")
	}
	if a := w.s3(alice, "GET", "/photos?policy", ""); a.body != publicRead || a.header.Get("Content-Type") != "application/json" {
		t.Errorf("got %v %s", a.header, a.body)
	}
	if a := w.s3(alice, "GET", "/photos?policyStatus", ""); a.text("IsPublic") != "true" {
		t.Errorf("a public bucket: %s", a.body)
	}
	// A bucket policy that allows everything to another account does not let it manage the policy.
	w.want(w.s3(alice, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":"111111111111"}`, "s3:*")), 204, "")
	w.want(w.s3(bob, "GET", "/photos?policy", ""), 405, "MethodNotAllowed")
	w.want(w.s3(bob, "PUT", "/photos?policy", publicRead), 405, "MethodNotAllowed")
	w.want(w.s3(bob, "DELETE", "/photos", ""), 204, "")
	w.want(w.s3(bob, "DELETE", "/photos", ""), 403, "AccessDenied")

	// The root user can undo what locks everybody out.
	w.want(w.s3(alice, "PUT", "/photos?policy", bucketPolicy("Deny", `"*"`, "s3:*")), 204, "")
	w.want(w.s3(alice, "DELETE", "/photos?policy", ""), 403, "AccessDenied")
	w.want(w.s3(w.root, "GET", "/photos?policy", ""), 200, "")
	w.want(w.s3(w.root, "PUT", "/photos?policy", publicRead), 204, "")
	w.want(w.s3(w.root, "DELETE", "/photos?policy", ""), 204, "")
	w.want(w.s3(alice, "GET", "/photos?policy", ""), 404, "NoSuchBucketPolicy")
}

func TestABucketPolicyIsOfItsBucket(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	for name, document := range map[string]string{
		"no JSON":            `{`,
		"no principal":       allow("s3:GetObject", "arn:aws:s3:::photos/*"),
		"of another bucket":  strings.ReplaceAll(publicRead, "photos", "photos2"),
		"longer than 20 KiB": strings.Replace(publicRead, "{", "{"+strings.Repeat(" ", maxBucketPolicy), 1),
	} {
		if a := w.s3(w.root, "PUT", "/photos?policy", document); a.status != 400 || a.code != "MalformedPolicy" {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	w.want(w.s3(w.root, "PUT", "/photos?policy", strings.ReplaceAll(publicRead, "photos", "pho*")), 204, "")
}

// TestABucketInTheHostName sends a call as a gateway does: with the client's Host.
func TestABucketInTheHostName(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	for host, want := range map[string]string{"photos.s3.example.org": "photos", "s3.example.org": "path", "elsewhere.example.org": "path"} {
		path := "/"
		if want == "path" {
			path = "/path"
		}
		req := httpRequest(t, "PUT", w.http.URL+path, host)
		if err := sigv4.Sign(req, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(w.root.id), Secret: w.root.secret}, "eu-west-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(w.now())); err != nil {
			t.Fatal(err)
		}
		answer, err := w.http.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if _, ok := w.store.View().Bucket(want); !ok || answer.StatusCode != 200 {
			t.Errorf("%s%s: %s, bucket %s is recorded: %v", host, path, answer.Status, want, ok)
		}
		w.propose(iam.DeleteBucket{Name: want})
	}
}

func httpRequest(t *testing.T, method, url, host string) *http.Request {
	t.Helper()
	req, err := http.NewRequest(method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = host
	return req
}

// TestConcurrentOwnerChangeIsHonored has a bucket change hands between the look at its
// record and the change.
func TestConcurrentOwnerChangeIsHonored(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account}})
	w.store.gate = func() {
		w.store.gate = nil
		w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: "111111111111"}})
	}
	w.want(w.s3(w.root, "PUT", "/photos?policy", publicRead), 403, "AccessDenied")
	if b, _ := w.store.View().Bucket("photos"); b.Account != "111111111111" || b.Policy != "" {
		t.Errorf("the record is %+v", b)
	}
}

func TestWhichPoliciesArePublic(t *testing.T) {
	t.Parallel()
	const condition = `"Condition":{%s},`
	for _, row := range []struct {
		name, principal, condition string
		want                       bool
	}{
		{"everybody", `"*"`, "", true},
		{"an account", `{"AWS":"111111111111"}`, "", false},
		{"everybody from fixed addresses", `"*"`, `"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}`, false},
		{"everybody from any address", `"*"`, `"IpAddress":{"aws:SourceIp":"0.0.0.0/0"}`, true},
		{"everybody from one half of the addresses or the other", `"*"`, `"IpAddress":{"aws:SourceIp":["0.0.0.0/1","128.0.0.0/1"]}`, true},
		{"everybody from any IPv4 address, as IPv6 has it", `"*"`, `"IpAddress":{"aws:SourceIp":"::ffff:0:0/96"}`, true},
		{"everybody from a part of IPv6", `"*"`, `"IpAddress":{"aws:SourceIp":"2000::/3"}`, true},
		{"everybody from a private network", `"*"`, `"IpAddress":{"aws:SourceIp":["10.0.0.0/8","2001:db8::/32"]}`, false},
		{"whoever does not sign", `"*"`, `"StringEquals":{"aws:userid":"anonymous"}`, true},
		{"everybody but some addresses", `"*"`, `"NotIpAddress":{"aws:SourceIp":"192.0.2.0/24"}`, true},
		{"everybody with a referer", `"*"`, `"StringLike":{"aws:Referer":"https://example.org/*"}`, true},
		{"everybody of an organisation", `"*"`, `"StringEquals":{"aws:PrincipalOrgID":"o-1"}`, false},
	} {
		document := strings.Replace(bucketPolicy("Allow", row.principal, "s3:GetObject"), `"Principal"`, strings.Replace(condition, "%s", row.condition, 1)+`"Principal"`, 1)
		if row.condition == "" {
			document = bucketPolicy("Allow", row.principal, "s3:GetObject")
		}
		w := newBucketWorld(t)
		w.want(w.s3(w.root, "PUT", "/photos?policy", document), 204, "")
		if a := w.s3(w.root, "GET", "/photos?policyStatus", ""); (a.text("IsPublic") == "true") != row.want || a.status != 200 {
			t.Errorf("%s: %d %s", row.name, a.status, a.body)
		}
	}
}
