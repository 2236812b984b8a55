package console

import (
	"net/http"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// TestAccessIsAskedFor has somebody ask for what was refused, and somebody else agree who is named for the folder.
func TestAccessIsAskedFor(t *testing.T) {
	tier.Long(t, tier.Console)
	s := before(t, versitygw(t))
	s.object(t, "PUT", "photos", "", "")
	s.object(t, "PUT", "photos/2026/cat.txt", "", "x")
	as := func(name string) store { who := s; who.AccessKeyID, who.SecretAccessKey = name, password; return who }
	for _, name := range []string{"zoe", "ann"} {
		s.doorward(t, "user", "create", name, "--secret-key-file", s.file(t, password))
	}
	s.answers(t, http.StatusForbidden, as("zoe"), "GET", "/photos/2026/cat.txt")

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/buckets/photos/access")
	b.see("Only administrators can approve access requests.")
	b.press("Add approvers")
	b.fill("Folder", "2026/")
	b.fill("Users", "ann")
	b.press("Save")
	b.see("2026/")
	b.photograph("approvers")
	b.press("Sign out")

	b.signIn("zoe", password)
	b.visit("#/my-requests")
	b.see("tried to download")
	b.press("Request access")
	b.fill("Reason", "the yearbook")
	b.photograph("ask")
	b.press("Send request")
	b.visit("#/requests")
	b.see("pending")
	b.photograph("asked")
	b.press("Sign out")

	b.signIn("ann", password)
	b.see("access request to review")
	b.visit("#/requests")
	b.see("the yearbook")
	b.photograph("to-decide")
	b.press("Approve")
	b.see("Currently, zoe has no access there.")
	b.check("1 day")
	b.photograph("agree")
	b.press("Approve")
	b.see("approved")
	s.answers(t, http.StatusOK, as("zoe"), "GET", "/photos/2026/cat.txt")
	b.as(phone)
	b.photograph("decided-phone")
	b.press("Revoke")
	b.press("Revoke")
	b.see("ended")
	s.answers(t, http.StatusForbidden, as("zoe"), "GET", "/photos/2026/cat.txt")

	// What is asked for is what the request needed, and no more.
	s.answers(t, http.StatusForbidden, as("zoe"), "DELETE", "/photos/2026/cat.txt")
	b.press("More")
	b.press("Sign out")
	b.signIn("zoe", password)
	b.visit("#/my-requests")
	b.check("Auto-refresh") // what a node tells of refused requests may be a second old
	b.inRow("tried to delete", "Request access")
	b.press("Send request")
	b.visit("#/requests")
	b.see("You requested permission to delete from photos/2026/")
}
