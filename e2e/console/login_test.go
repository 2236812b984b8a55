package console

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/tier"
)

// laptop is a user's home directory, in which programs run without any credentials in their environment.
type laptop struct {
	*testing.T
	home, doorward string
}

func newLaptop(t *testing.T) laptop {
	binary, err := filepath.Abs("../../bin/doorward")
	if err != nil {
		t.Fatal(err)
	}
	return laptop{t, filepath.Join(t.TempDir(), "home of ann"), binary}
}

func (l laptop) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(l.Context(), program, args...)
	cmd.Env = []string{"HOME=" + l.home, "PATH=/usr/bin:/bin", "BROWSER=true", "AWS_EC2_METADATA_DISABLED=true"}
	return cmd
}

// expect runs a program, and checks its success and its output.
func (l laptop) expect(succeeds bool, want, program string, args ...string) string {
	l.Helper()
	out, err := l.command(program, args...).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		l.Errorf("%s %q: %v, want %q in:\n%s", program, args, err, want, out)
	}
	return string(out)
}

func (l laptop) write(name, text string) string {
	l.Helper()
	name = filepath.Join(l.home, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		l.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		l.Fatal(err)
	}
	return name
}

// waitingLogin is a running doorward login.
type waitingLogin struct {
	address, code string
	stdin         io.Writer
	finish        func() (output string, err error)
}

func (l laptop) startLogin(env []string, args ...string) (w waitingLogin) {
	l.Helper()
	cmd, output := l.command(l.doorward, append([]string{"login"}, args...)...), new(bytes.Buffer)
	cmd.Env, cmd.Stdout = append(cmd.Env, env...), output
	w.stdin, _ = cmd.StdinPipe()
	stderr, _ := cmd.StderrPipe()
	if err := cmd.Start(); err != nil {
		l.Fatal(err)
	}
	messages, seen := bufio.NewReader(stderr), ""
	for w.code == "" {
		line, err := messages.ReadString('\n')
		seen += line
		if err != nil {
			l.Fatalf("doorward login: %s", seen)
		}
		w.code = strings.TrimPrefix(regexp.MustCompile(`code \w{4}-\w{4}`).FindString(line), "code ")
	}
	w.address = regexp.MustCompile(`http\S+#/login\S+`).FindString(seen)
	w.finish = func() (string, error) {
		rest, _ := io.ReadAll(messages)
		err := cmd.Wait()
		return string(rest) + output.String(), err
	}
	return w
}

// succeeds waits for the command, and returns its output.
func (w waitingLogin) succeeds(t *testing.T, want string) string {
	t.Helper()
	out, err := w.finish()
	if err != nil || !strings.Contains(out, want) {
		t.Fatalf("doorward login: %v, want %q in:\n%s", err, want, out)
	}
	return out
}

// pressForCommand presses a button that posts to the command's port.
func (b *browser) pressForCommand(text string, w waitingLogin) {
	b.Helper()
	b.leave(text)
	b.arrive("http://127.0.0.1:" + regexp.MustCompile(`port=(\d+)`).FindStringSubmatch(w.address)[1])
}

// startMockOIDC runs the OpenID provider of the oauth2-proxy project without TLS, behind a page on which the user is chosen.
func startMockOIDC(t *testing.T) *mockoidc.MockOIDC {
	t.Helper()
	mockoidc.TokenEndpointAuthMethodsSupported = []string{"client_secret_post"} // it lists client_secret_basic too, but rejects it
	m, err := mockoidc.NewServer(nil)
	if err != nil {
		t.Fatal(err)
	}
	groups := map[string][]string{"ann": {"staff", "all"}, "bob": {"staff", "guests"}}
	m.AddMiddleware(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch name := r.URL.Query().Get("user"); {
			case name != "":
				m.QueueUser(&mockoidc.MockUser{Subject: "id-" + name, PreferredUsername: name, Groups: groups[name]})
			case r.URL.Path == mockoidc.AuthorizationEndpoint:
				for name := range groups {
					fmt.Fprintf(w, `<a href="%s&amp;user=%s">%[2]s</a> `, html.EscapeString(r.URL.String()), name)
				}
				return
			}
			next.ServeHTTP(w, r)
		})
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		err = m.Start(listener, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Server.Close() })
	return m
}

func requirePrograms(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
			t.Fatalf("%s is not installed; .ci/packages lists what is needed", program)
		} else if err != nil {
			t.Skipf("NOT TESTED: doorward login with S3 clients, because there is no %s", program)
		}
	}
}

const botoRead = `import boto3, sys
print(boto3.Session(profile_name="doorward").client("s3", endpoint_url=sys.argv[1]).get_object(Bucket="lab", Key="a.txt")["Body"].read())`

func TestFromANewProviderToTheCommandLine(t *testing.T) {
	tier.Long(t, tier.Console)
	requirePrograms(t, "/usr/bin/aws", "/usr/bin/python3", "/usr/bin/rclone")
	s := startBuiltIn(t)
	idp, l, b := startMockOIDC(t), newLaptop(t), open(t, s.Endpoint)
	s.send(t, "PUT", "lab", "", "")
	through := func(button, user string) {
		t.Helper()
		b.leave(button)
		b.arrive(idp.Addr())
		b.leave(user)
		b.arrive(s.Endpoint)
	}

	// An administrator connects the provider, and maps a group that the test sign-in shows.
	b.ask("Accessibility.enable", nil)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add a provider")
	b.check("Okta") // its scopes include groups
	b.see("groups claim filter")
	if uri := b.run(`return (await field("Redirect URI")).value`); uri != s.Endpoint+"/console/" {
		t.Errorf("the redirect URI is %v", uri)
	}
	b.fill("Issuer URL", idp.DiscoveryEndpoint())
	b.fill("Client ID", idp.ClientID)
	b.fill("Client secret", idp.ClientSecret)
	b.inspect("add a provider")
	b.photograph("provider-add")
	b.press("Add")
	b.see("Reachable")
	b.press("Map a group to permissions")
	b.check("Separate role")
	b.fill("Group", "guests")
	b.fill("Maximum session duration", "3600")
	b.press("Map the group")
	b.see("groups: guests")
	through("Test sign-in", "ann")
	b.see("No role is granted")
	b.see(`"guests". The token has "staff", "all".`)
	b.press("Map")
	b.check("Separate role")
	b.check("readwrite")
	b.press("Map the group")
	b.see("groups: staff")
	through("Test again", "ann")
	b.see("This user can sign in")
	b.inspect("a provider with a test sign-in")
	b.run(`[...document.querySelectorAll("h2")].find((h) => h.innerText === "Groups and permissions").scrollIntoView()`)
	b.photograph("provider-test")
	b.press("Edit MFA")
	b.check("Trust this provider for MFA")
	b.press("Save")
	b.see("Trusted if the claim amr contains mfa")
	b.press("Edit POSIX IDs")
	b.fill("Allowed user IDs", "10000-59999")
	b.press("Save")
	b.see("group IDs 10000-59999 from gidNumber")
	b.run(`scrollTo(0, 0)`)
	b.photograph("provider")

	// Two logins wait at once, one of them over SSH. The administrator's open tab approves neither.
	const existing = "# mine\n[default]\nregion=eu-west-1\ns3 =\n  addressing_style = path"
	config := l.write(".aws/config", existing)
	ann := l.startLogin(nil, s.Endpoint)
	bob := l.startLogin([]string{"SSH_CONNECTION=remote"}, s.Endpoint+"/console/", "--profile", "bob")
	b.navigate(bob.address)
	b.see("Log in to the command line")
	through("Sign in with Okta", "bob")
	b.fill("Role", "arn:aws:iam::000000000000:role/guests")
	b.press("Continue")
	b.see(bob.code)
	b.see("shorter than 12 hours")
	b.see("Anyone who has that text can act as bob")
	b.inspect("confirmation with pasting")
	b.photograph("login-paste")
	b.press("Approve")
	pasted := b.run(`return (await field("Text for the terminal")).value`).(string)
	if len(pasted) > 1000 {
		t.Errorf("the text has %d characters, and a terminal of macOS reads 1,024 per line", len(pasted))
	}
	b.navigate(ann.address) // only the fragment changes
	b.see("Log in to the command line")
	through("Sign in with Okta", "ann")
	b.see(ann.code)
	b.photograph("login-approve")
	fmt.Fprintln(bob.stdin, pasted)
	b.pressForCommand("Approve", ann)
	b.see("You are logged in")
	printed := ann.succeeds(t, "--profile doorward --endpoint-url "+s.Gateway)
	bob.succeeds(t, "assumed-role/guests/bob")
	if text, _ := os.ReadFile(config); !strings.HasPrefix(string(text), existing+"\n") || strings.Count(string(text), "credential_process") != 2 {
		t.Errorf("the config file is now:\n%s", text)
	}
	for role, want := range map[string]time.Duration{"staff": 12 * time.Hour, "guests": time.Hour} {
		var sessions []struct{ Issued, Expires time.Time }
		if err := json.Unmarshal([]byte(s.doorward(t, "session", "list", "--role", role, "--output", "json")), &sessions); err != nil ||
			len(sessions) != 1 || sessions[0].Expires.Sub(sessions[0].Issued) != want {
			t.Errorf("the sessions of %s: %v, %v", role, sessions, err)
		}
	}
	b.navigate(s.Endpoint + "/console/")
	b.see("Needs attention") // the tab is still the administrator's

	// The clients work with what the command printed.
	aws := []string{"--profile", "doorward", "--endpoint-url", s.Gateway, "s3", "cp", l.write("a.txt", "from ann"), "s3://lab/a.txt"}
	rclone := []string{"--config", l.write("rclone.conf", printed[strings.Index(printed, "[doorward]"):]), "--retries", "1", "cat", "doorward:lab/a.txt"}
	l.expect(true, "upload", "/usr/bin/aws", aws...)
	l.expect(true, "from ann", "/usr/bin/python3", "-c", botoRead, s.Gateway)
	l.expect(true, "from ann", "/usr/bin/rclone", rclone...)
	l.expect(true, "assumed-role/staff/ann", l.doorward, "whoami", "--use-context", "doorward")

	// The provider disables Ann in the middle of the day. Bob works until he logs out.
	var scim struct{ URL, Token string }
	if err := json.NewDecoder(strings.NewReader(s.doorward(t, "scim", "token", "--output", "json"))).Decode(&scim); err != nil {
		t.Fatal(err)
	}
	provision := func(method, path, body string) (user struct{ ID string }) {
		t.Helper()
		request, _ := http.NewRequest(method, s.Endpoint+"/scim/v2"+path, strings.NewReader(body))
		request.Header = http.Header{"Authorization": {"Bearer " + scim.Token}, "Content-Type": {"application/scim+json"}}
		response, err := http.DefaultClient.Do(request)
		if err != nil || response.StatusCode > 299 {
			t.Fatal(response, err)
		}
		defer response.Body.Close()
		json.NewDecoder(response.Body).Decode(&user)
		return user
	}
	user := provision("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"ann","externalId":"id-ann","active":true}`)
	provision("PATCH", "/Users/"+user.ID, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"active","value":false}]}`)
	l.expect(false, "Run `doorward login --profile doorward`", l.doorward, "whoami", "--use-context", "doorward")
	l.expect(false, "InvalidToken", "/usr/bin/rclone", rclone...)
	l.expect(true, "assumed-role/guests/bob", l.doorward, "whoami", "--use-context", "bob")
	for _, profile := range []string{"bob", "doorward"} {
		l.expect(true, "logged out", l.doorward, "logout", "--profile", profile)
	}
	if left := s.doorward(t, "session", "list"); strings.Contains(left, "role/") {
		t.Errorf("after the logouts: %s", left)
	}
	l.expect(false, "run doorward login", "/usr/bin/aws", aws...)
}

func TestLoginWithLDAPAndWithASecretKey(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := store{}
	s = serve(t, "DOORWARD_LDAP_URL="+slapdtest.Start(t), "DOORWARD_LDAP_LOOKUP_DN="+slapdtest.LookupDN, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE="+s.file(t, slapdtest.LookupPassword),
		"DOORWARD_LDAP_USER_BASE=ou=people,"+slapdtest.Base, "DOORWARD_LDAP_GROUP_BASE=ou=groups,"+slapdtest.Base)
	s.doorward(t, "ldap", "attach", slapdtest.StaffDN, "readonly")
	if out, _ := s.try("oidc", "create", strings.Replace(s.Endpoint, "http", "https", 1), "--client-id", "app"); !strings.Contains(out, "is an address of this host") {
		t.Errorf("a server, unlike doorward dev, must not connect to a provider on loopback: %s", out)
	}

	// The browser reaches the console over HTTPS, so the form goes from a secure site to plain HTTP on loopback.
	api, _ := url.Parse(s.Endpoint)
	proxy := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(api))
	defer proxy.Close()
	overTLS := func(w waitingLogin) string {
		return strings.Replace(w.address, s.Endpoint, strings.Replace(proxy.URL, "127.0.0.1", "store.example.com", 1), 1)
	}
	l := newLaptop(t)
	alice := l.startLogin(nil, s.Endpoint, "--s3-url", "http://127.0.0.1:1")
	b := open(t, overTLS(alice)[:len(overTLS(alice))-30], "--ignore-certificate-errors")
	b.see("This address is incomplete")
	b.navigate(overTLS(alice))
	b.chooseDirectory()
	b.ask("Accessibility.enable", nil)
	b.photograph("login-sign-in")
	b.signIn("alice", "alice-secret")
	b.see(alice.code)
	b.inspect("confirmation")
	b.pressForCommand("Approve", alice)
	b.see("You are logged in")
	alice.succeeds(t, "federated-user/alice")
	l.expect(true, "federated-user/alice", l.doorward, "whoami")

	// The next logins need no URL. A canceled one leaves no session.
	for _, button := range []string{"Cancel", "Approve"} {
		root := l.startLogin(nil)
		b.navigate(overTLS(root))
		b.see("Sign-in method")
		b.signIn(s.AccessKeyID, s.SecretAccessKey)
		b.see(root.code)
		b.pressForCommand(button, root)
		want := map[string]string{"Cancel": "canceled in the browser", "Approve": "--endpoint-url http://127.0.0.1:1 "}[button]
		if out, err := root.finish(); (err == nil) != (button == "Approve") || !strings.Contains(out, want) {
			t.Errorf("%s: %v: %s", button, err, out)
		}
	}
	l.expect(true, ":root", l.doorward, "whoami")
	if sessions := s.doorward(t, "session", "list"); strings.Count(sessions, "ASIA") != 2 {
		t.Errorf("after two approved logins: %s", sessions)
	}
	l.expect(true, "logged out", l.doorward, "logout")
	if sessions := s.doorward(t, "session", "list"); strings.Contains(sessions, "ASIA") {
		t.Errorf("after the logout: %s", sessions)
	}
}
