package console

import (
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/tier"
)

func TestQuarantineOfSignIns(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := store{}
	s = serve(t, "DOORWARD_LDAP_URL="+slapdtest.Start(t), "DOORWARD_LDAP_LOOKUP_DN="+slapdtest.LookupDN, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE="+s.file(t, slapdtest.LookupPassword),
		"DOORWARD_LDAP_POLICIES="+s.file(t, `{"`+slapdtest.AliceDN+`": ["readwrite"], "`+slapdtest.BobDN+`": ["readwrite"]}`), "DOORWARD_LDAP_USER_BASE=ou=people,"+slapdtest.Base)
	alice := s.as(t, s.asDirectoryUser(t, "alice")("service-account", "create", "-o", "json"))
	bob := s.as(t, s.asDirectoryUser(t, "bob")("service-account", "create", "-o", "json"))
	wantStopped := func(program store) {
		t.Helper()
		if out, err := program.try("whoami"); err == nil {
			t.Errorf("the service account still works: %s", out)
		}
	}

	b := open(t, s.Endpoint+"/console/#/users/alice/sign-in")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Quarantine sign-ins")
	b.see("LDAP password")
	b.photograph("sign-ins-user")
	b.press("Quarantine sign-ins")
	b.see(alice.AccessKeyID)
	b.photographAll("sign-ins-before")
	b.press("Quarantine")
	b.see("The sign-ins are quarantined")
	b.photographAll("sign-ins-after")
	wantStopped(alice)

	bob.doorward(t, "whoami")
	s.has(t, "The sign-ins of bob are quarantined", "access-key", "quarantine", "bob", "--sign-ins", "-o", "table")
	wantStopped(bob)
}
