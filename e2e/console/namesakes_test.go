package console

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// namesakes is a site at which two people sign in to the role sso under the same session name.
type namesakes struct {
	store
	t      *testing.T
	issuer string
	key    *ecdsa.PrivateKey
}

// ssoPerson has one credential of each kind.
type ssoPerson struct {
	subject, user string
	keys          map[string]sigv4.Credentials
	link          string
}

func startNamesakes(t *testing.T) *namesakes {
	n := &namesakes{store: startBuiltIn(t), t: t}
	var err error
	n.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	n.must(err)
	point, err := n.key.PublicKey.Bytes()
	n.must(err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { // discovery and the keys in one document
		fmt.Fprintf(w, `{"issuer":"http://%s","jwks_uri":"http://%[1]s/keys","token_endpoint":"http://%[1]s/token","authorization_endpoint":"http://%[1]s/",
			"keys":[{"kty":"EC","crv":"P-256","kid":"1","x":%q,"y":%q}]}`, r.Host, encode(point[1:33]), encode(point[33:]))
	}))
	t.Cleanup(server.Close)
	n.issuer = server.URL
	n.doorward(t, "activity", "enable")
	n.doorward(t, "oidc", "create", n.issuer, "--client-id", "console", "--client-id", "notebook")
	n.doorward(t, "oidc", "sign-in", n.issuer, "--client-id", "console", "--address", n.Endpoint+"/console/")
	n.doorward(t, "role", "create", "sso", "--trust", n.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRoleWithWebIdentity",
		"Principal":{"Federated":"arn:aws:iam::000000000000:oidc-provider/`+server.Listener.Addr().String()+`"}}}`))
	trust := n.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole",
		"Principal":{"AWS":"arn:aws:iam::000000000000:role/sso"}}}`)
	n.doorward(t, "role", "create", "job", "--policy", "readwrite", "--trust", trust)
	n.doorward(t, "role", "create", "idle", "--trust", trust)
	for _, bucket := range []string{"lab", "payroll", "archive", "home"} {
		n.send(t, "PUT", bucket, "", "")
		n.send(t, "PUT", bucket+"/x", "", "x")
	}
	for _, group := range []string{"staff", "of-ann", "of-bob"} {
		n.doorward(t, "group", "create", group)
		n.doorward(t, "oidc", "map", n.issuer, group, "--group", group)
	}
	n.doorward(t, "group", "grant", "staff", "--bucket", "lab", "--access", "read,write")
	n.doorward(t, "home-folders", "--bucket", "home", "--role", "sso")
	return n
}

func (n *namesakes) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *namesakes) find(text, pattern string) string {
	n.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		n.t.Fatalf("%s is missing in %s", pattern, text)
	}
	return found[1]
}

// call sends a request, which is signed unless the key is empty.
func (n *namesakes) call(key sigv4.Credentials, service sigv4.Service, method, target string) (status int, body string) {
	n.t.Helper()
	r, err := http.NewRequestWithContext(n.t.Context(), method, target, nil)
	n.must(err)
	if key.AccessKeyID != "" {
		n.must(sigv4.Sign(r, key, "us-east-1", service, fmt.Sprintf("%x", sha256.Sum256(nil)), iam.At(time.Now())))
	}
	response, err := http.DefaultClient.Do(r)
	n.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	n.must(err)
	return response.StatusCode, string(text)
}

func (n *namesakes) s3(key sigv4.Credentials, method, path string) int {
	status, _ := n.call(key, sigv4.S3, method, n.Gateway+"/"+path)
	return status
}

func (n *namesakes) assume(key sigv4.Credentials, action, role, name, more string) sigv4.Credentials {
	query := url.Values{"Action": {action}, "Version": {"2011-06-15"}, "RoleArn": {"arn:aws:iam::000000000000:role/" + role}, "RoleSessionName": {name}}
	_, body := n.call(key, sigv4.STS, "GET", n.Endpoint+"/?"+query.Encode()+more)
	return sigv4.Credentials{
		AccessKeyID: iam.AccessKeyID(n.find(body, "<AccessKeyId>(.*?)<")), Secret: n.find(body, "<SecretAccessKey>(.*?)<"), Token: n.find(body, "<SessionToken>(.*?)<"),
	}
}

func (n *namesakes) signIn(subject, client, name string) sigv4.Credentials {
	now := time.Now().Unix()
	claims := fmt.Sprintf(`{"iss":%q,"aud":%q,"sub":%q,"groups":["staff","of-%[3]s"],"iat":%d,"exp":%d}`, n.issuer, client, subject, now, now+300)
	text := encode([]byte(`{"alg":"ES256","kid":"1"}`)) + "." + encode([]byte(claims))
	digest := sha256.Sum256([]byte(text))
	x, y, err := ecdsa.Sign(rand.Reader, n.key, digest[:])
	n.must(err)
	token := text + "." + encode(append(x.FillBytes(make([]byte, 32)), y.FillBytes(make([]byte, 32))...))
	return n.assume(sigv4.Credentials{}, "AssumeRoleWithWebIdentity", "sso", name, "&WebIdentityToken="+token)
}

// runAs runs a command with a credential, and returns its JSON.
func (n *namesakes) runAs(key sigv4.Credentials, words string) string {
	n.t.Helper()
	cmd := exec.Command("../../bin/doorward", append(strings.Fields(words), "--output", "json")...)
	cmd.Env = append(os.Environ(), "DOORWARD_ENDPOINT="+n.Endpoint, "AWS_ACCESS_KEY_ID="+string(key.AccessKeyID), "AWS_SECRET_ACCESS_KEY="+key.Secret, "AWS_SESSION_TOKEN="+key.Token)
	out, err := cmd.CombinedOutput()
	if err != nil {
		n.t.Fatalf("%s: %v: %s", words, err, out)
	}
	return string(out)
}

func (n *namesakes) run(words ...string) string {
	n.t.Helper()
	return n.doorward(n.t, append(strings.Fields(strings.Join(words, " ")), "--output", "json")...)
}

func (n *namesakes) equip(subject string) *ssoPerson {
	session := n.signIn(subject, "console", "pat")
	made := n.runAs(session, "service-account create")
	return &ssoPerson{
		subject: subject, user: n.find(n.run("group show of-"+subject), `"(pat-[0-9a-f]{8})"`),
		link: n.find(n.runAs(session, "link create s3://lab/x"), `"url": "(.*?)"`),
		keys: map[string]sigv4.Credentials{
			"console": session, "program": n.signIn(subject, "notebook", "pat"), "script": n.signIn(subject, "notebook", "botocore-session-1"),
			"role": n.assume(session, "AssumeRole", "job", "pat", ""),
			"key":  {AccessKeyID: iam.AccessKeyID(n.find(made, `"access_key_id": "(.*?)"`)), Secret: n.find(made, `"secret_access_key": "(.*?)"`)},
		},
	}
}

// wantKeys checks that a text names some kinds of a person's credentials, and no credential of the other person.
func (n *namesakes) wantKeys(text string, own, other *ssoPerson, kinds string) {
	n.t.Helper()
	for kind, key := range own.keys {
		if strings.Contains(kinds, kind) && !strings.Contains(text, string(key.AccessKeyID)) {
			n.t.Errorf("the %s of %s is missing in %s", kind, own.subject, text)
		}
		if strings.Contains(text, string(other.keys[kind].AccessKeyID)) {
			n.t.Errorf("the %s of %s is in %s", kind, other.subject, text)
		}
	}
}

// wantStatus waits until some kinds of a person's credentials get a status.
func (n *namesakes) wantStatus(p *ssoPerson, kinds, path string, want ...int) {
	n.t.Helper()
	for _, kind := range strings.Fields(kinds) {
		wait.Until(n.t, fmt.Sprintf("the %s of %s gets %d for %s", kind, p.subject, want, path), func() bool {
			return slices.Contains(want, n.s3(p.keys[kind], "GET", path))
		})
	}
}

// isThrottled reports whether one request of a burst is rejected. A limit only delays a client that waits for each response.
func (n *namesakes) isThrottled(key sigv4.Credentials) bool {
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()
	var clients sync.WaitGroup
	for range 40 {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, n.Gateway+"/lab/x", nil)
		n.must(err)
		n.must(sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())))
		clients.Go(func() {
			response, err := http.DefaultClient.Do(r)
			if err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusServiceUnavailable {
				cancel() // the others would wait for their turns
			}
		})
	}
	clients.Wait()
	return ctx.Err() != nil
}

const (
	ownKinds = "console program script key"
	allKinds = ownKinds + " role"
)

func TestCommandsTellSSOUsersWithOneSessionNameApart(t *testing.T) {
	tier.Long(t, tier.Console)
	n := startNamesakes(t)
	wait.Until(t, "the gateway logs", func() bool {
		n.send(t, "PUT", "lab/first", "", "")
		return strings.Contains(n.run("activity --gateway", n.Gateway), "first")
	})
	ann, bob := n.equip("ann"), n.equip("bob")
	for _, p := range []*ssoPerson{bob, ann} {
		for kind, key := range p.keys {
			if n.s3(key, "PUT", "lab/"+kind) != http.StatusOK || kind != "role" && n.s3(key, "GET", "payroll/x") != http.StatusForbidden {
				t.Fatalf("the %s of %s has the wrong access", kind, p.subject)
			}
			n.runAs(key, "whoami")
		}
		n.wantStatus(p, "role", "doorward-access-log/x", http.StatusForbidden)
		n.call(p.keys["role"], sigv4.IAM, "GET", n.Endpoint+"/?Action=CreateUser&Version=2010-05-08&UserName=denied")
	}

	n.wantKeys(n.run("session list --user", ann.user), ann, bob, "console program script")
	n.wantKeys(n.run("denied --user", ann.user), ann, bob, allKinds)
	_, calls := n.call(sigv4.Credentials{AccessKeyID: iam.AccessKeyID(n.AccessKeyID), Secret: n.SecretAccessKey}, sigv4.IAM, "GET", n.Endpoint+"/v1/audit?user="+ann.user)
	n.wantKeys(calls, ann, bob, "console role")
	n.wantKeys(n.run("access-key quarantine --sign-ins --dry-run", ann.user), ann, bob, allKinds)
	n.wantKeys(n.runAs(ann.keys["console"], "service-account list"), ann, bob, "key")
	wait.Until(t, "the events are stored", func() bool { return strings.Count(n.run("activity --type write --gateway", n.Gateway), `"role"`) >= 2 })
	n.wantKeys(n.run("activity --user", ann.user, "--gateway", n.Gateway), ann, bob, allKinds)
	wait.Until(t, "usage has a row for each", func() bool {
		usage := n.run("usage")
		return strings.Contains(usage, ann.user) && strings.Contains(usage, bob.user)
	})
	if links := n.runAs(ann.keys["console"], "link list"); strings.Count(links, "s3://lab/x") != 1 {
		t.Errorf("ann has the links %s", links)
	}
	if out, err := n.try("policy", "suggest", "--user", ann.user); err == nil || !strings.Contains(out, "all users of the role") {
		t.Errorf("the suggestion for one user: %v: %s", err, out)
	}
	if out, _ := n.try("policy", "suggest", "--role", "sso"); !strings.Contains(out, "mapped groups allow are omitted") || strings.Contains(out, ":::lab") {
		t.Errorf("the suggestion for the role: %s", out)
	}

	folder := "home/" + n.find(n.runAs(ann.keys["console"], "whoami"), `(sso-[0-9a-z]+)`) + "/x"
	n.send(t, "PUT", folder, "", "x")
	n.wantStatus(ann, ownKinds, folder, http.StatusOK)
	n.wantStatus(bob, ownKinds, folder, http.StatusForbidden)

	n.run("request approve", n.find(n.runAs(ann.keys["console"], "request s3://archive --access read --reason audit"), `"id": "(.*?)"`))
	n.wantStatus(ann, ownKinds, "archive/x", http.StatusOK)
	n.wantStatus(bob, ownKinds, "archive/x", http.StatusForbidden)

	advice := n.doorward(t, "denied", "--allow", n.find(n.run("denied --bucket payroll --user", ann.user), `"id": "(.*?)"`))
	n.find(advice, `(?s)(would apply to all its SSO users.*of-ann, members: 1.*staff, members: 2)`)
	n.allowInConsole(ann, bob)
	n.s3(n.assume(ann.keys["console"], "AssumeRole", "idle", "pat", ""), "GET", "reports/x")
	advice = n.doorward(t, "denied", "--allow", n.find(n.run("denied --bucket reports --user", ann.user), `"id": "(.*?)"`))
	n.find(advice, `(made the request as \S+:assumed-role/idle/pat\. A policy of that role)`)

	n.run("user limit", ann.user, "--requests-per-second 1")
	for kind := range ann.keys {
		wait.Until(t, "the "+kind+" of ann is throttled", func() bool { return n.isThrottled(ann.keys[kind]) })
		if n.isThrottled(bob.keys[kind]) {
			t.Errorf("ann's limit throttles the %s of bob", kind)
		}
	}
	n.run("user limit", ann.user, "--requests-per-second 0")

	n.checkReviewAndApply(ann)

	n.run("session revoke --user", ann.user)
	n.wantStatus(ann, "console program script role", "lab/x", http.StatusBadRequest, http.StatusForbidden)
	n.run("user disable", ann.user)
	n.wantStatus(ann, "key", "lab/x", http.StatusForbidden)
	n.run("user delete --cascade --yes --allow-sign-in", ann.user)
	n.wantStatus(bob, allKinds, "lab/x", http.StatusOK)
	for p, works := range map[*ssoPerson]bool{ann: false, bob: true} {
		if status, _ := n.call(sigv4.Credentials{}, sigv4.S3, "GET", p.link); status == http.StatusOK != works {
			t.Errorf("the link of %s gets %d", p.subject, status)
		}
	}
}

// allowInConsole allows the denied request of one user.
func (n *namesakes) allowInConsole(own, other *ssoPerson) {
	b := open(n.t, n.Endpoint)
	b.signIn(n.AccessKeyID, n.SecretAccessKey)
	b.see("Sign out")
	b.visit("#/users/" + own.user)
	b.see("payroll/x")
	b.press("Allow this")
	b.see("2 members")
	b.press("Allow")
	b.see("Choose a group")
	b.check("Group of-ann")
	b.photographAll("allow-sso-user")
	b.press("Allow")
	b.see("Allowed, with no expiration")
	n.wantStatus(own, ownKinds, "payroll/x", http.StatusOK)
	n.wantStatus(other, ownKinds, "payroll/x", http.StatusForbidden)
}

// checkReviewAndApply runs the commands that could change many users at once.
func (n *namesakes) checkReviewAndApply(p *ssoPerson) {
	t := n.t
	n.run("user create eve --policy readonly")
	rows := "KIND,NAME,HAS,WHAT,DECISION\nuser," + p.user + ",group,staff,revoke\nuser,eve,policy,arn:aws:iam::000000000000:policy/readonly,revoke\n"
	if out, err := n.try("review", "--decided", n.file(t, rows)); err == nil || !strings.Contains(out, "Cannot revoke staff") || !strings.Contains(out, "1 revoked") {
		t.Errorf("the review: %v: %s", err, out)
	}
	export := filepath.Join(t.TempDir(), "site.json")
	n.doorward(t, "export", "--file", export)
	text, err := os.ReadFile(export)
	n.must(err)
	var document map[string]any
	n.must(json.Unmarshal([]byte(strings.Replace(string(text), `"claim": "groups"`, `"claim": "gropus"`, 1)), &document))
	delete(document, "users")
	text, err = json.Marshal(document)
	n.must(err)
	n.must(os.WriteFile(export, text, 0o600))
	for _, command := range [][]string{{"apply", "--file", export, "--set", "site"}, {"import", "doorward", export, "--yes"}} {
		if out, err := n.try(append(command, "--adopt", "*/*")...); err == nil || !strings.Contains(out, "--suspensions 2") {
			t.Errorf("%s: %v: %s", command, err, out)
		}
	}
	n.wantStatus(p, allKinds, "lab/x", http.StatusOK)
}
