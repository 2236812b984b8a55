package console

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/tier"
)

const dexSettings = `
issuer: http://%[1]s/dex
storage: {type: memory}
web: {http: "%[1]s"}
oauth2: {skipApprovalScreen: true}
staticClients: [{id: doorward, name: Doorward, secret: client-secret-1, redirectURIs: ["%[2]s"]}]
enablePasswordDB: true
staticPasswords: [{email: ann@example.test, hash: "%[3]s", username: ann, preferredUsername: ann, userID: "1", groups: [physics]}]
`

// startDex returns the issuer's URL.
func startDex(t *testing.T, console string) string {
	if _, err := exec.LookPath("dex"); err != nil {
		t.Skip("NOT TESTED: sign-in with Dex, which has no package; build ./cmd/dex of github.com/dexidp/dex, and put it into PATH")
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	if err != nil {
		t.Fatal(err)
	}
	address := reserveAddress(t)
	p, err := process.Start(t.Context(), filepath.Join(t.TempDir(), "log"), nil, "dex", "serve", store{}.file(t, fmt.Sprintf(dexSettings, address, console, hash)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Stop() })
	issuer := "http://" + address + "/dex"
	if err := p.Until(t.Context(), func() error {
		response, err := http.Head(issuer + "/keys")
		if err != nil {
			return err
		}
		return response.Body.Close()
	}); err != nil {
		t.Fatal(err)
	}
	return issuer
}

func TestSignInWithDexIsSetUpOnTheProvidersPage(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	console := s.Endpoint + "/console/"
	issuer := startDex(t, console)
	s.putFiles(t, "docs", "", "docs/plan.txt", "plan")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add a provider")
	b.check("Other SSO provider")
	b.fill("Issuer URL", issuer)
	b.fill("Client ID", "doorward")
	b.fill("Client secret", "client-secret-1")
	b.press("Add")
	b.press("Edit")
	b.fill("Name", "Dex")
	b.fill("Scopes", "openid profile groups")
	b.press("Save")
	b.press("Map a group to permissions")
	b.fill("Group", "physics")
	b.check("readonly")
	b.press("Map the group")
	b.see("physics")
	b.press("Sign out")

	b.leave("Sign in with Dex")
	b.arrive(issuer)
	b.run(`(await patiently("form", () => document.querySelector("#login"))).value = "ann@example.test"; document.querySelector("#password").value = %s`, password)
	b.click("#submit-login")
	b.arrive(console)
	b.see("Hello, ann")
	b.openFolder("docs", "plan.txt")
	b.see("Download")
}
