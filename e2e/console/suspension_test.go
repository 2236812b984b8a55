package console

import (
	"os/exec"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/tier"
)

func TestASuspendedServiceAccountShowsItsCause(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	s := store{}
	s = serve(t, "DOORWARD_LDAP_URL="+slapdtest.Start(t), "DOORWARD_LDAP_LOOKUP_DN="+slapdtest.LookupDN, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE="+s.file(t, slapdtest.LookupPassword),
		"DOORWARD_LDAP_USER_BASE=ou=people,"+slapdtest.Base, "DOORWARD_LDAP_GROUP_BASE=ou=groups,"+slapdtest.Base)
	ldap := func(args ...string) {
		t.Helper()
		cmd := exec.Command("../../bin/doorward", append([]string{"--endpoint", s.Endpoint, "ldap"}, args...)...)
		cmd.Env = []string{"HOME=" + t.TempDir(), "AWS_ACCESS_KEY_ID=" + s.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s.SecretAccessKey}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	ldap("attach", slapdtest.StaffDN, "auditor")
	b := open(t, s.Endpoint)
	b.chooseDirectory()
	b.signIn("alice", "alice-secret")
	b.see("Needs attention")
	b.visit("#/account")
	b.press("Create a service account")
	b.fill("Description", "nightly backup")
	b.press("Create")
	b.press("I have saved it")
	b.see("nightly backup")
	b.press("Sign out")

	ldap("detach", slapdtest.StaffDN, "auditor")
	ldap("check")
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/users/alice/keys")
	b.see("Suspended")
	b.see("because the last policy was detached")
	b.photographAll("suspension")
}
