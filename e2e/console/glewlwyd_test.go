package console

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// glewlwyd is Debian's Glewlwyd, an OpenID Connect provider, with a session of its administrator.
type glewlwyd struct {
	*testing.T
	url    string
	client *http.Client
}

type object = map[string]any

func (g glewlwyd) issuer() string { return g.url + "/api/oidc" }

func (g glewlwyd) call(method, path string, body object) (answer object) {
	g.Helper()
	text, _ := json.Marshal(body)
	request, _ := http.NewRequest(method, g.url+"/api/"+path, bytes.NewReader(text))
	request.Header.Set("Content-Type", "application/json")
	response, err := g.client.Do(request)
	if err != nil {
		g.Fatal(err)
	}
	defer response.Body.Close()
	text, _ = io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		g.Fatalf("%s %s: %s %s", method, path, response.Status, text)
	}
	json.Unmarshal(text, &answer) // most responses are empty
	return answer
}

// glewlwydFiles creates the database, the web pages and the settings in the current directory, for the port $1.
const glewlwydFiles = `set -e
zcat /usr/share/doc/glewlwyd/database/init.sqlite3.sql.gz | sqlite3 -cmd 'PRAGMA synchronous=OFF' db
cp -rL /usr/share/glewlwyd/webapp . 2>/dev/null || true # some links are dangling
rm -rf webapp/config.json
cp /usr/share/glewlwyd/templates/config.json webapp
sed -E '/^(@include|port=|external_url=|log_mode=)/d' /etc/glewlwyd/glewlwyd.conf >conf
cat >>conf <<END
port=$1
bind_address="127.0.0.1"
external_url="http://127.0.0.1:$1"
log_mode="console"
static_files_path="$PWD/webapp/"
database={type="sqlite3"; path="$PWD/db";}
END`

func startGlewlwyd(t *testing.T, console string) glewlwyd {
	address, dir := reserveAddress(t), t.TempDir()
	_, port, _ := net.SplitHostPort(address)
	prepare := exec.Command("sh", "-c", glewlwydFiles, "sh", port)
	prepare.Dir = dir
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p, err := process.Start(t.Context(), filepath.Join(dir, "log"), nil, "glewlwyd", "-c", filepath.Join(dir, "conf"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Stop() })
	jar, _ := cookiejar.New(nil)
	g := glewlwyd{t, "http://" + address, &http.Client{Jar: jar}}
	if err := p.Until(t.Context(), func() error { _, err := g.client.Head(g.url + "/config"); return err }); err != nil {
		t.Fatal(err)
	}
	g.call("POST", "auth/", object{"username": "admin", "password": "password"})
	g.configure(console)
	return g
}

// configure adds the provider and the console's client. Only UserInfo has the groups.
func (g glewlwyd) configure(console string) {
	users := g.call("GET", "mod/user/database", nil)
	users["parameters"].(object)["data-format"].(object)["groups"] = object{"multiple": true, "read": true, "write": true}
	g.call("PUT", "mod/user/database", users)
	g.call("PUT", "mod/user/database/reset", nil)
	clients := g.call("GET", "mod/client/database", nil)
	clients["parameters"].(object)["data-format"].(object)["post_logout_redirect_uris"] = object{"multiple": true, "read": true, "write": true}
	g.call("PUT", "mod/client/database", clients)
	g.call("PUT", "mod/client/database/reset", nil)

	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		g.Fatal(err)
	}
	public, _ := x509.MarshalPKIXPublicKey(key.Public())
	g.call("POST", "mod/plugin/", object{"module": "oidc", "name": "oidc", "display_name": "oidc", "parameters": object{
		"iss": g.issuer(), "jwt-type": "rsa", "jwt-key-size": "256", "jwks-show": true,
		"key":                   string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
		"cert":                  string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})),
		"access-token-duration": 3600, "refresh-token-duration": 3600, "code-duration": 600, "auth-type-code-enabled": true, "pkce-allowed": true,
		"session-management-allowed": true, "front-channel-logout-allowed": true, "session-cookie-name": "oidc", "session-cookie-expiration": 3600, "allowed-scope": []string{"openid"},
		"claims": []object{
			{"name": "groups", "user-property": "groups", "type": "string", "mandatory": false, "on-demand": false, "scope": []string{"profile"}},
			{"name": "preferred_username", "user-property": "name", "type": "string", "mandatory": true, "on-demand": false, "scope": []string{}},
		},
	}})
	g.call("POST", "scope/", object{"name": "profile", "display_name": "profile", "password_required": true, "scheme": object{}})
	g.call("POST", "client/", object{
		"client_id": "doorward", "confidential": true, "password": "client-secret", "enabled": true, "scope": []string{}, "authorization_type": []string{"code"},
		"token_endpoint_auth_method": []string{"client_secret_basic"}, "redirect_uri": []string{console}, "post_logout_redirect_uris": []string{console},
	})
}

func glewlwydUser(login, name, group string) object {
	return object{"username": login, "name": name, "password": "password", "enabled": true, "scope": []string{"openid", "profile", "g_profile"}, "groups": []string{group}}
}

// click clicks an element of the provider's page, which may then leave.
func (b *browser) click(selector string) {
	b.Helper()
	b.run(`const selector = %s, found = await patiently(selector, () => document.querySelector(selector)); setTimeout(() => found.click(), 50)`, selector)
}

// enterPassword fills in the provider's form. It fails if the provider does not ask for a password.
func (g glewlwyd) enterPassword(b *browser, login string) {
	b.Helper()
	b.leave("Sign in with Glewlwyd")
	b.arrive(g.url + "/login.html")
	// The page clears the form whenever one of its requests finishes, so everything happens in one task.
	b.run(`await patiently("password form", () => document.querySelector("#password"));
		for (const [id, text] of [["username", %s], ["password", "password"]]) {
			document.getElementById(id).select();
			document.getElementById(id).focus();
			document.execCommand("insertText", false, text);
		}
		document.querySelector("#loginbut").click()`, login)
}

// signIn signs in at the provider, and returns to the console.
func (g glewlwyd) signIn(b *browser, login, console string, isFirst bool) {
	b.Helper()
	g.enterPassword(b, login)
	if isFirst {
		b.run(`(await patiently("consent", () => document.querySelector("#grant-profile"))).click(); await press("Grant access")`)
	}
	b.click(".btn-success[title]")
	b.arrive(console)
}

// signOut signs out of the console, and confirms that at the provider.
func (g glewlwyd) signOut(b *browser, console string) {
	b.Helper()
	b.leave("Sign out")
	b.arrive(g.url + "/login.html")
	b.see("The client doorward") // the page has loaded the session
	b.click(".btn-danger")
	b.arrive(console)
	b.see("Sign in with Glewlwyd")
	if b.run(`return document.querySelector(".problem").innerText + location.search`) != "" {
		b.Error("the console takes the return from the provider for a sign-in")
	}
}

func TestAUsersTimeAtGlewlwyd(t *testing.T) {
	tier.Long(t, tier.Console)
	requirePrograms(t, "glewlwyd", "sqlite3")
	s := startBuiltIn(t)
	console := s.Endpoint + "/console/"
	g, b, l := startGlewlwyd(t, console), open(t, s.Endpoint), newLaptop(t)
	g.call("POST", "user/", glewlwydUser("u1", "ann", "physics"))
	s.send(t, "PUT", "home", "", "")
	s.doorward(t, "oidc", "create", g.issuer(), "--client-id", "doorward")
	s.doorward(t, "oidc", "sign-in", g.issuer(), "--name", "Glewlwyd", "--client-id", "doorward", "--client-secret-file", s.file(t, "client-secret"), "--address", console, "--scopes", "openid profile")

	// An administrator turns on sign-out, and gives two groups a role with home folders.
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press(strings.TrimPrefix(g.issuer(), "http://"))
	b.press("Edit")
	b.check("Also end the session at the provider")
	b.press("Save")
	for _, group := range []string{"physics", "chemistry"} {
		b.press("Map a group to permissions")
		b.check("Separate role")
		b.fill("Group", group)
		b.press("Map the group")
		b.see("groups: " + group)
		b.press("Add home folders")
		b.fill("Role of the group", group)
		b.fill("Bucket", "home")
		b.press("Add")
	}
	b.press("Sign out")

	// First sign-in, and a service account that can use only the home folder.
	g.signIn(b, "u1", console, true)
	b.see("doorward login " + s.Endpoint)
	home := b.homeFolder()
	program := b.createServiceAccount(s)
	wantStatus := func(by store, method, key string, want int) {
		t.Helper()
		wait.For(t, func() error {
			if response, text := by.send(t, method, key, "", ""); response.StatusCode != want {
				return fmt.Errorf("%s %s: %s, want %d: %s", method, key, response.Status, want, text)
			}
			return nil
		})
	}
	wantStatus(program, "PUT", home+"notes.txt", 200)
	wantStatus(program, "PUT", "home/ann/notes.txt", 403)
	b.press(home)
	b.see("notes.txt")

	// The command line asks for the password again, although the provider has a session.
	login := l.startLogin(nil, s.Endpoint)
	b.navigate("about:blank")
	b.navigate(login.address)
	g.signIn(b, "u1", console, false)
	b.see(login.code)
	b.pressForCommand("Approve", login)
	login.succeeds(t, "Your home folder is s3://"+home)
	b.navigate(console)
	l.expect(true, "assumed-role/physics/ann", l.doorward, "whoami")

	// Signing out ends the provider's session, so the next sign-in asks for the password. By then, group and name have changed.
	g.signOut(b, console)
	g.call("PUT", "user/u1", glewlwydUser("u1", "lee", "chemistry"))
	g.signIn(b, "u1", console, false)
	if after := b.homeFolder(); after != home {
		t.Errorf("the home folder %s has become %s", home, after)
	}
	wantStatus(program, "GET", home+"notes.txt", 403)
	program = b.createServiceAccount(s)
	program.has(t, "assumed-role/chemistry/lee", "whoami")
	wantStatus(program, "GET", home+"notes.txt", 200)

	// The group's access to the role expires, and is extended.
	trustUntil := func(end time.Time) {
		host := strings.TrimPrefix(g.issuer(), "http://")
		s.doorward(t, "role", "update", "chemistry", "--trust", s.file(t, fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",
			"Principal":{"Federated":"arn:aws:iam::000000000000:oidc-provider/%s"},"Action":"sts:AssumeRoleWithWebIdentity",
			"Condition":{"ForAnyValue:StringEquals":{"%[1]s:groups":"chemistry"},"DateLessThan":{"aws:CurrentTime":%q}}}}`, host, end.UTC().Format(time.RFC3339))))
	}
	g.signOut(b, console)
	trustUntil(time.Now().Add(-time.Hour))
	g.signIn(b, "u1", console, false)
	b.see("not allowed to assume any role")
	wantStatus(program, "GET", home+"notes.txt", 403)
	trustUntil(time.Now().Add(24 * time.Hour))
	b.leave("Sign in with Glewlwyd") // which still has a session
	b.arrive(g.url + "/login.html")
	b.click(".btn-success[title]")
	b.arrive(console)
	b.see("Home folder")
	wantStatus(program, "GET", home+"notes.txt", 200)

	// The user leaves, and cannot sign in. An administrator stops the service account. A successor with the old name gets another folder.
	g.signOut(b, console)
	g.call("DELETE", "user/u1", nil)
	g.enterPassword(b, "u1")
	b.run(`await patiently("error", () => document.querySelector(".toast"))`)
	var users []struct{ Name string }
	json.Unmarshal([]byte(s.doorward(t, "user", "list", "--search", "lee", "--output", "json")), &users)
	s.doorward(t, "user", "disable", users[0].Name)
	wantStatus(program, "GET", home+"notes.txt", 403)
	g.call("POST", "user/", glewlwydUser("u2", "ann", "physics"))
	b.navigate(console)
	g.signIn(b, "u2", console, true)
	if b.homeFolder() == home {
		t.Errorf("the successor has the home folder %s", home)
	}
}
