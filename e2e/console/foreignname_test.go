package console

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/tier"
)

func TestAnLDAPUserWithASpaceGetsAGrant(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := store{}
	s = serve(t, "DOORWARD_LDAP_URL="+slapdtest.Start(t), "DOORWARD_LDAP_LOOKUP_DN="+slapdtest.LookupDN, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE="+s.file(t, slapdtest.LookupPassword),
		"DOORWARD_LDAP_USER_BASE=ou=people,"+slapdtest.Base, "DOORWARD_LDAP_GROUP_BASE=ou=groups,"+slapdtest.Base)
	s.doorward(t, "ldap", "attach", slapdtest.MaryAnnDN, "auditor")
	b := open(t, s.Endpoint)
	b.chooseDirectory()
	b.signIn("mary ann", "mary-secret")
	b.see("Needs attention")
	b.press("Sign out")

	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/users/mary%20ann")
	b.press("Grant access")
	b.fill("Bucket", "photos")
	b.press("Grant access")
	b.see("It does not apply to LDAP sign-ins.")
	if got := s.doorward(t, "user", "show", "mary ann"); !strings.Contains(got, "photos") {
		t.Errorf("the store has no grant: %s", got)
	}
}
