package revocationtest

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// newerKeyDenies are the parts of Deny statements that match a caller's request for an object in the caller's home folder.
var newerKeyDenies = []struct {
	name, statement, callers string
	isSkipped                bool // by an older sidecar
}{
	{"a condition on the subject", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"PROVIDER:sub":"subject-of-ann"}}`, "SSO", true},
	{"a condition on the user name", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"aws:username":"lee"}}`, "LDAP", true},
	{"a condition on the home folder", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"doorward:HomeFolder":"HOME"}}`, "all", true},
	{"a variable in Resource", `"Resource":"BUCKET/${doorward:HomeFolder}/*"`, "all", true},
	{"a negated condition", `"Resource":"BUCKET/*","Condition":{"StringNotEquals":{"doorward:HomeFolder":"other"}}`, "all", false},
	{"a condition with IfExists", `"Resource":"BUCKET/*","Condition":{"StringEqualsIfExists":{"doorward:HomeFolder":"HOME"}}`, "all", false},
	{"a variable in NotResource", `"NotResource":"BUCKET/${doorward:HomeFolder}/public/*"`, "all", false},
}

// TestOlderSidecarsSkipADenyThatTestsANewerKey verifies the table in docs/reference/old-releases.md. The keys derive from Session.Subject
// and User.UUID, which older sidecars skip. The local user has neither field, so declaring them as Restricts would not close the gap.
func TestOlderSidecarsSkipADenyThatTestsANewerKey(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	t.Run("current", func(t *testing.T) { checkNewerKeyDenies(newSite(t), false) })
	t.Run("older", func(t *testing.T) {
		tier.Long(t, tier.Fleet)
		checkNewerKeyDenies(newSiteWith(t, func(s *site) gateway.Sidecar { return s.startSidecar(releases.Doorward(t, "81a96e48")) }), true)
	})
}

func checkNewerKeyDenies(s *site, isOlder bool) {
	n, d, p := s.newTenant(""), s.startDirectory(), s.startProvider()
	d.connect(n, slapdtest.LookupPassword)
	d.addUser("lee")
	d.addGroup(n, "all", allow("", "s3:*"), "lee")
	p.register(n, "")
	lee, bucket := n.login("lee"), "bucket-"+string(n.id)
	for kind, caller := range map[string]credential{
		"SSO":                  n.must(p.signIn(n, "staff", `"staff"`)).credential(),
		"LDAP":                 lee,
		"LDAP service account": n.serviceAccount(lee),
		"local":                n.createUser("ann", allow("", "s3:*")),
	} {
		home := n.v1(caller, "GET /v1/caller", "").text("home_folder")
		fill := strings.NewReplacer("BUCKET", "arn:aws:s3:::"+bucket, "PROVIDER", p.host, "HOME", home).Replace
		readsWith := func(statement string) bool {
			document := `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Principal":"*","Action":"s3:GetObject",` + fill(statement) + `}}`
			n.must(n.send(n.admin, sigv4.S3, "PUT /"+bucket+"?policy", "application/json", document))
			return n.readsIn(caller, home)
		}
		if !readsWith(`"Resource":"BUCKET/elsewhere"`) {
			s.t.Errorf("the %s caller is denied without a matching Deny", kind)
		}
		for _, row := range newerKeyDenies {
			if row.callers != "all" && row.callers != kind {
				continue
			}
			if got, want := readsWith(row.statement), isOlder && row.isSkipped; got != want {
				s.t.Errorf("%s: the %s caller reads: %v, want %v", row.name, kind, got, want)
			}
		}
	}
	excluded := s.newTenant("")
	bob := excluded.createUser("bob", allow(`"StringNotLike":{"doorward:HomeFolder":"AIDA*"}`, "s3:*"))
	if got := excluded.reads(bob, excluded.id); got != isOlder {
		s.t.Errorf("the caller that an Allow excludes reads: %v, want %v", got, isOlder)
	}
}
