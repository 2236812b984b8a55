package console

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/wait"
)

// Stores ask no identity provider at an address of their own host's loopback. So the test has a network of its own,
// in which this address is that of the provider.
const providerIP = "10.77.0.1"

// TestPeopleSignInWithAnIdentityProvider runs the test below in that network.
func TestPeopleSignInWithAnIdentityProvider(t *testing.T) {
	if _, err := exec.LookPath("ip"); err != nil || os.Getuid() != 0 {
		t.Skip("NOT TESTED: sign-in with an identity provider, because this needs root and the program ip")
	}
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--net", "--fork", "--kill-child", "sh", "-c",
		`ip link set lo up && ip address add `+providerIP+`/32 dev lo && exec "$0" -test.run '^TestInANetworkOfItsOwn$' -test.v`, self)
	run.Env = append(os.Environ(), "DOORWARD_TEST_NETWORK=own")
	switch out, err := run.CombinedOutput(); {
	case err == nil && strings.Contains(string(out), "--- SKIP"):
		t.Skip("NOT TESTED: sign-in with an identity provider, because there is no browser")
	case err != nil || !strings.Contains(string(out), "--- PASS"):
		t.Errorf("%v\n%s", err, out)
	}
}

func TestInANetworkOfItsOwn(t *testing.T) {
	if os.Getenv("DOORWARD_TEST_NETWORK") == "" {
		t.Skip("TestPeopleSignInWithAnIdentityProvider runs it")
	}
	p := startProvider(t)
	s := start(t)
	b := open(t, s.Endpoint, "--ignore-certificate-errors")

	// An administrator sets it up.
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add a provider")
	b.check("Other SSO provider")
	b.fill("Issuer URL", "https://"+providerIP)
	b.fill("Client ID", "console")
	b.fill("Client secret", "s3cr3t")
	b.press("Add")
	b.see("the SHA-1 thumbprint is " + p.thumbprint)
	b.photograph("provider-certificate")
	b.fill("SHA-1 thumbprint", strings.Repeat("0", 40))
	b.press("Trust and add")
	b.see("This is not the thumbprint")
	b.fill("SHA-1 thumbprint", p.thumbprint)
	b.press("Trust and add")
	b.see("Reachable")
	b.see(s.Endpoint + "/console/")
	b.press("Edit")
	b.fill("Name", "Example Inc.")
	b.press("Save")
	b.press("Map a group to permissions")
	b.check("Separate role")
	b.fill("Group", "staff")
	b.fill("Role name", "people")
	b.check("auditor")
	b.photograph("provider-group")
	b.photographAll("mapping-role")
	b.press("Map the group")
	b.see("groups: staff")
	b.visit("#/providers")
	b.see("Example Inc.")
	b.ask("Accessibility.enable", nil)
	b.inspect("identity providers")
	b.photograph("providers")

	// One that cannot be reached says why.
	b.press("Add a provider")
	b.check("Other SSO provider")
	b.fill("Issuer URL", "https://"+providerIP+":444")
	b.fill("Client ID", "console")
	b.press("Add")
	b.see("connection refused")
	b.press("Cancel")
	b.press("Sign out")

	b.see("Sign in with Example Inc.")
	b.inspect("sign in with a provider")
	b.photograph("signin-oidc")
	through := func(person string) {
		t.Helper()
		b.leave("Sign in with Example Inc.")
		b.arrive("https://" + providerIP)
		b.leave(person)
		b.arrive(s.Endpoint)
	}
	through("Eve")
	b.see("not allowed to assume any role")
	through("Nobody")
	b.see("did not sign you in: The person said no")
	through("Ann")
	b.see("Needs attention")
	if at := b.run(`return location.href + " " + document.querySelector("#who a[title]").title`).(string); strings.Contains(at, "code=") || !strings.HasSuffix(at, "assumed-role/people/ann") {
		t.Errorf("signed in at %s", at)
	}
	b.visit("#/users")
	b.see("Role people")

	// When her session has ended, she goes on where she was.
	s.doorward(t, "session", "revoke", "--role", "people")
	b.run(`location.hash = "#/groups"`)
	b.see("Your session is no longer valid")
	b.leave("Continue")
	b.arrive("https://" + providerIP)
	b.leave("Ann")
	b.arrive(s.Endpoint)
	b.see("No groups yet")

	// Ann makes a key for a program, which has the permissions of her role.
	b.visit("#/account")
	b.press("Create a service account")
	b.fill("Description", "nightly backup")
	b.press("Create")
	b.see("shown only once")
	b.see("a sign-in extends it")
	b.review("sso-key")
	program, key := s, b.run(`return [...document.querySelectorAll("dialog code")].map((c) => c.innerText)`).([]any)
	program.AccessKeyID, program.SecretAccessKey = key[0].(string), key[1].(string)
	program.has(t, "assumed-role/people/ann", "whoami")
	for _, list := range []string{"access-key", "service-account"} {
		if out := s.doorward(t, list, "list", "--all", "--output", "table"); !strings.Contains(out, "Z (a sign-in extends it)") {
			t.Errorf("%s list does not show when the key stops: %s", list, out)
		}
		if out := s.doorward(t, list, "list", "--all", "--output", "csv"); strings.Contains(out, "sign-in") {
			t.Errorf("%s list has more than a date in its CSV: %s", list, out)
		}
	}
	b.press("I have saved it")
	b.see("Unless you sign in again, these service accounts expire")
	b.inspect("my account, of somebody who signs in with a provider")
	b.photograph("people-provider")
	b.photographAll("sso-account")
	b.press("Sign out")
	b.see("Sign in with Example Inc.")

	// An administrator sees whose it is, and ends it. What the store refuses for people of a provider is not offered for them.
	s.doorward(t, "user", "create", "bob")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/keys")
	b.see("a sign-in extends it")
	b.review("sso-keys")
	exported := b.run(`const { csv } = await import(new URL("table.js", document.querySelector("script[type=module]").src));
		return new Blob([csv(Array(8).fill("column"), document.querySelector("table"))]).text()`).(string)
	if !strings.Contains(exported, program.AccessKeyID) || strings.Contains(exported, "sign-in") {
		t.Errorf("the CSV file lacks the key, or has more than a date for it: %s", exported)
	}
	b.visit("#/users")
	b.see("Role people")
	b.run(`click([...document.querySelectorAll("tbody tr")].find((row) => row.innerText.includes("Role people")).querySelector("input")); await see("1 selected")`)
	if offers := b.run(`return document.querySelector(".selection").innerText`).(string); strings.Contains(offers, "Add to groups") || strings.Contains(offers, "Attach policies") || !strings.Contains(offers, "Disable") {
		t.Errorf("for somebody of a provider, the list offers %s", offers)
	}
	b.check("Select all")
	b.see("2 selected")
	b.press("Attach policies")
	b.see("1 more skipped, because SSO users get their permissions from a role: ann-")
	b.press("Cancel")
	user := b.run(`return [...document.querySelectorAll("main a")].map((a) => a.innerText).find((name) => name.startsWith("ann-"))`).(string)
	b.press(user)
	b.press("Sign-in")
	b.see("https://" + providerIP + " as ann")
	b.visit("#/users/" + user + "/access")
	b.press("Policy details")
	b.see("auditor")
	b.run(`await quiet()
		for (const offer of ["Add to groups", "Attach policies"]) if (document.querySelector("main").innerText.includes(offer)) throw new Error(offer + " is offered, which the store refuses")`)
	b.inspect("a user who signs in with a provider")
	s.has(t, "role/people", "user", "show", user)
	b.press("Disable user")
	b.press("Disable")
	b.see("is disabled.")
	if out, err := program.try("whoami"); err == nil {
		t.Errorf("the program of a user who is inactive is still %s", out)
	}

	b.press("Sign out")
	b.see("Sign in with Example Inc.")

	// People of another account sign in at an address of their own.
	s.doorward(t, "account", "create", "physics")
	inPhysics := func(args ...string) string { return s.doorward(t, append(args, "--account", "physics")...) }
	arn := regexp.MustCompile(`arn:\S+`).FindString(inPhysics("oidc", "create", "https://"+providerIP, "--client-id", "console", "--thumbprint", p.thumbprint))
	inPhysics("oidc", "sign-in", "https://"+providerIP, "--client-id", "console", "--client-secret-file", s.file(t, "s3cr3t"), "--address", s.Endpoint+"/console/", "--name", "Physics")
	inPhysics("role", "create", "physicists", "--trust", s.file(t, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"`+arn+`"},"Action":"sts:AssumeRoleWithWebIdentity",
		"Condition":{"StringEquals":{"`+providerIP+`:aud":"console","`+providerIP+`:sub":"ann"}}}}`))
	page := regexp.MustCompile(`http\S+account=\S+`).FindString(inPhysics("oidc", "show", "https://"+providerIP))
	b.navigate("about:blank")
	b.navigate(page)
	b.see("Account physics")
	b.leave("Sign in with Physics")
	b.arrive("https://" + providerIP)
	b.leave("Ann")
	b.arrive(s.Endpoint)
	b.see("Hello, ann")
	b.visit("#/account")
	b.see("assumed-role/physicists/ann")
	b.press("Sign out")
	b.see("Sign in with Physics")

	// The answer of a sign-in that somebody else began signs nobody in.
	b.navigate("about:blank")
	b.navigate(s.Endpoint + "/console/#" + p.answer("ann", url.Values{"state": {"foreign"}, "redirect_uri": {s.Endpoint + "/console/"}}).Encode())
	b.see("does not match a sign-in that was started in this tab")
}

// leave presses what leads to another page, once the browser has said that it will.
func (b *browser) leave(text string) {
	b.Helper()
	b.run(`const text = %s, found = await patiently(text, () => [...document.querySelectorAll("a, button")].find((b) => b.innerText === text)); aim(found); setTimeout(() => found.click(), 50)`, text)
}

// arrive waits until the page has an address that begins so.
func (b *browser) arrive(address string) {
	b.Helper()
	wait.Until(b.T, "the browser goes to "+address, func() bool {
		page := b.ask("Target.getTargetInfo", nil)["targetInfo"].(map[string]any)
		return strings.HasPrefix(page["url"].(string), address)
	})
}

// provider is a small identity provider with one client.
type provider struct {
	thumbprint string
	key        *ecdsa.PrivateKey
	mu         sync.Mutex
	codes      map[string]url.Values // requests by the code that answered them
}

func startProvider(t *testing.T) *provider {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.ParseIP(providerIP)}, IsCA: true, BasicConstraintsValid: true}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", providerIP+":443", &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}})
	if err != nil {
		t.Fatal(err)
	}
	p := &provider{key: key, codes: map[string]url.Values{}, thumbprint: fmt.Sprintf("%x", sha1.Sum(certificate))}
	server := &http.Server{Handler: p}
	go server.Serve(l)
	t.Cleanup(func() { server.Close() })
	return p
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const self = "https://" + providerIP
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		json.NewEncoder(w).Encode(map[string]any{
			"issuer": self, "jwks_uri": self + "/keys", "authorization_endpoint": self + "/authorize", "token_endpoint": self + "/token", "response_modes_supported": []string{"fragment"},
		})
	case "/keys":
		point, _ := p.key.PublicKey.Bytes()
		json.NewEncoder(w).Encode(map[string]any{"keys": []any{map[string]string{"kty": "EC", "crv": "P-256", "kid": "1", "x": encode(point[1:33]), "y": encode(point[33:])}}})
	case "/authorize":
		w.Header().Set("Content-Type", "text/html")
		for _, person := range []string{"Ann", "Eve", "Nobody"} {
			fmt.Fprintf(w, `<a href="%s#%s">%s</a> `, r.FormValue("redirect_uri"), strings.ReplaceAll(p.answer(strings.ToLower(person), r.Form).Encode(), "&", "&amp;"), person)
		}
	case "/token":
		p.token(w, r)
	}
}

// answer is what the browser brings back for a request.
func (p *provider) answer(person string, request url.Values) url.Values {
	if person == "nobody" {
		return url.Values{"state": request["state"], "error": {"access_denied"}, "error_description": {"The person said no"}}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	code := rand.Text()
	p.codes[code] = url.Values{"person": {person}, "nonce": request["nonce"], "challenge": request["code_challenge"], "redirect": request["redirect_uri"]}
	return url.Values{"state": request["state"], "code": {code}}
}

func (p *provider) token(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	request := p.codes[r.FormValue("code")]
	delete(p.codes, r.FormValue("code"))
	p.mu.Unlock()
	sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	client, secret, _ := r.BasicAuth()
	if client != "console" || secret != "s3cr3t" || request.Get("challenge") != encode(sum[:]) || request.Get("redirect") != r.FormValue("redirect_uri") {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant"}`)
		return
	}
	group := map[string]string{"ann": "staff"}[request.Get("person")]
	now := time.Now().Unix()
	claims, _ := json.Marshal(map[string]any{
		"iss": "https://" + providerIP, "aud": "console", "sub": request.Get("person"), "preferred_username": request.Get("person"), "groups": []string{group, "all"},
		"nonce": request.Get("nonce"), "iat": now, "exp": now + 300,
	})
	text := encode([]byte(`{"alg":"ES256","kid":"1"}`)) + "." + encode(claims)
	digest := sha256.Sum256([]byte(text))
	x, y, _ := ecdsa.Sign(rand.Reader, p.key, digest[:])
	signature := append(x.FillBytes(make([]byte, 32)), y.FillBytes(make([]byte, 32))...)
	json.NewEncoder(w).Encode(map[string]string{"id_token": text + "." + encode(signature)})
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }
