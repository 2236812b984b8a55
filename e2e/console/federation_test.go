package console

import (
	"encoding/json"
	"encoding/xml"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/tier"
)

// asDirectoryUser signs in with an LDAP password, and returns a function that runs doorward with that session.
func (s store) asDirectoryUser(t *testing.T, name string) func(args ...string) string {
	t.Helper()
	response, err := http.PostForm(s.Endpoint, url.Values{"Action": {"AssumeRoleWithLDAPIdentity"}, "Version": {"2011-06-15"}, "LDAPUsername": {name}, "LDAPPassword": {name + "-secret"}})
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var body struct {
		Session struct{ AccessKeyId, SecretAccessKey, SessionToken string } `xml:"AssumeRoleWithLDAPIdentityResult>Credentials"`
	}
	if err := xml.NewDecoder(response.Body).Decode(&body); err != nil {
		t.Fatal(err)
	}
	return func(args ...string) string {
		t.Helper()
		cmd := exec.Command("../../bin/doorward", args...)
		cmd.Env = append(os.Environ(), "DOORWARD_ENDPOINT="+s.Endpoint, "AWS_ACCESS_KEY_ID="+body.Session.AccessKeyId,
			"AWS_SECRET_ACCESS_KEY="+body.Session.SecretAccessKey, "AWS_SESSION_TOKEN="+body.Session.SessionToken)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("doorward %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
}

// TestLDAPUsersRequestAccessAndHavePOSIXIDs has alice request access in the console, and bob on the command line.
func TestLDAPUsersRequestAccessAndHavePOSIXIDs(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := store{}
	s = serve(t, "DOORWARD_LDAP_URL="+slapdtest.Start(t), "DOORWARD_LDAP_LOOKUP_DN="+slapdtest.LookupDN, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE="+s.file(t, slapdtest.LookupPassword),
		"DOORWARD_LDAP_POLICIES="+s.file(t, `{"`+slapdtest.AliceDN+`": ["writeonly"], "`+slapdtest.BobDN+`": ["writeonly"]}`),
		"DOORWARD_LDAP_USER_BASE=ou=people,"+slapdtest.Base, "DOORWARD_LDAP_POSIX_UIDS=10000-59999", "DOORWARD_LDAP_POSIX_GIDS=100")
	b := open(t, s.Endpoint)
	b.chooseDirectory()
	b.signIn("alice", "alice-secret")
	b.see("Hello, alice")
	b.visit("#/requests")
	b.press("Request access")
	b.fill("Bucket", "photos")
	b.fill("Reason", "the yearbook")
	b.press("Send request")
	b.see("pending")
	b.press("Sign out")

	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/requests")
	b.press("Approve")
	b.see("LDAP user " + slapdtest.AliceDN)
	b.photograph("approve-ldap")
	b.press("Approve")
	b.see("approved")
	s.has(t, `"uid": 10001`, "user", "show", "alice")

	bob := s.asDirectoryUser(t, "bob")
	var request struct{ ID string }
	if err := json.NewDecoder(strings.NewReader(bob("request", "s3://videos", "--access", "read", "--output", "json"))).Decode(&request); err != nil {
		t.Fatal(err)
	}
	id := request.ID
	if shown := s.doorward(t, "request", "show", id); !strings.Contains(shown, slapdtest.BobDN) {
		t.Errorf("the approver sees %s", shown)
	}
	s.doorward(t, "request", "approve", id)
	if listed := bob("request", "list"); !strings.Contains(listed, "approved") || strings.Contains(listed, "photos") {
		t.Errorf("bob has the requests %s", listed)
	}

	b.visit("#/users/alice/access")
	b.press("Grant access")
	b.fill("Bucket", "archive")
	b.see("The service accounts of alice will be able to read archive")
	b.photographAll("grant-ldap")
	b.press("Attach a policy to the LDAP entry")
	b.check("readonly")
	b.press("Attach")
	b.press("Grant access")
	b.see("The grant for the service accounts of alice is saved.")
	s.has(t, "readonly", "ldap", "list")

	s.doorward(t, "account", "create", "physics", "--id", "111111111111")
	b.visit("#/accounts/111111111111")
	b.press("Limit POSIX IDs")
	b.fill("User IDs", "10000-19999")
	b.photograph("account-posix")
	b.press("Save")
	b.see("POSIX group IDs")
	s.has(t, `"gids": "10000-19999"`, "account", "show", "physics")
}
