package console

import (
	"html"
	"net/http"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func TestPagesDescribeTheCredentialThatSigned(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "bucket", "create", "photos")
	s.doorward(t, "user", "create", "carol", "--secret-key-file", s.file(t, password), "--policy", "readwrite")
	carol := s.asUser("carol")
	app := s.as(t, carol.doorward(t, "service-account", "create", "--bucket", "photos", "--access", "read", "--output", "json"))
	response, message := app.send(t, http.MethodDelete, "photos/a.jpg", "", "")
	if response.StatusCode != http.StatusForbidden {
		t.Fatalf("the read-only key's deletion: %s", response.Status)
	}
	b := open(t, s.Endpoint)

	b.part("the owner finds the key and its policy", func(*testing.T) {
		b.signIn("carol", password)
		b.see("My access")
		b.photograph("credential-home")
		b.press("your service accounts")
		b.press("Open with your secret key")
		b.fill("Secret key", password)
		b.press("Open")
		b.press("View policy")
		b.see("arn:aws:s3:::photos/*")
		b.photograph("credential-policy")
		b.press("Close")
		b.visit("#/my-requests")
		b.see("Restricted service account " + app.AccessKeyID + " of user carol")
		b.press("Sign out")
	})
	b.part("a pasted denial is not checked against the user", func(*testing.T) {
		b.signIn(s.AccessKeyID, s.SecretAccessKey)
		b.see("Needs attention")
		b.visit("#/access")
		b.press("Paste an AccessDenied message")
		b.fill("Message", html.UnescapeString(message))
		b.press("Explain")
		b.see("Denied by the credential's own policy")
		b.press("Close")
	})
	b.part("the administrator sees the key's state, but not its policy", func(t *testing.T) {
		s.doorward(t, "user", "disable", "carol")
		app.send(t, http.MethodGet, "photos/a.jpg", "", "")
		b.visit("#/refused")
		b.see("The access key was rejected. Restricted service account " + app.AccessKeyID)
		b.see("User disabled")
		b.photograph("credential-denied")
		b.visit("#/users/carol/keys")
		b.see("restricted by a hidden policy")
		b.gone("Active")
		b.photograph("credential-keys")
	})
	b.part("a deleted key is not called allowed", func(t *testing.T) {
		s.doorward(t, "user", "create", "dave", "--generate")
		key := s.as(t, s.doorward(t, "access-key", "create", "dave", "--output", "json"))
		key.send(t, http.MethodDelete, "photos/b.jpg", "", "")
		s.doorward(t, "access-key", "delete", "dave", key.AccessKeyID)
		s.doorward(t, "user", "attach", "dave", "readwrite")
		b.visit("#/refused?search=dave")
		b.press("Why?")
		b.see("The key is deleted, but its owner has this permission")
		b.photograph("credential-deleted")
		b.press("Close")
		b.gone("Allowed now")
	})
}
