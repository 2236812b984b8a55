package revocationtest

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/tier"
)

// signInKeyDenies are the parts of Deny statements that match a caller's request for an object in the caller's home folder.
var signInKeyDenies = []struct{ name, statement, callers string }{
	{"a condition on the subject", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"PROVIDER:sub":"subject-of-ann"}}`, "SSO"},
	{"a condition on the user name", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"aws:username":"lee"}}`, "LDAP"},
	{"a condition on the home folder", `"Resource":"BUCKET/*","Condition":{"StringEquals":{"doorward:HomeFolder":"HOME"}}`, "all"},
	{"a variable in Resource", `"Resource":"BUCKET/${doorward:HomeFolder}/*"`, "all"},
	{"a negated condition", `"Resource":"BUCKET/*","Condition":{"StringNotEquals":{"doorward:HomeFolder":"other"}}`, "all"},
	{"a condition with IfExists", `"Resource":"BUCKET/*","Condition":{"StringEqualsIfExists":{"doorward:HomeFolder":"HOME"}}`, "all"},
	{"a variable in NotResource", `"NotResource":"BUCKET/${doorward:HomeFolder}/public/*"`, "all"},
}

func TestADenyCanTestTheKeysOfASignIn(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newSite(t)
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
		for _, row := range signInKeyDenies {
			if row.callers != "all" && row.callers != kind {
				continue
			}
			if readsWith(row.statement) {
				s.t.Errorf("%s: the %s caller reads", row.name, kind)
			}
		}
	}
	excluded := s.newTenant("")
	bob := excluded.createUser("bob", allow(`"StringNotLike":{"doorward:HomeFolder":"AIDA*"}`, "s3:*"))
	if excluded.reads(bob, excluded.id) {
		s.t.Error("the caller that an Allow excludes reads")
	}
}
