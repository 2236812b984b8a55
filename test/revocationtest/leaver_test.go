package revocationtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz/sigv4"
)

func (n *tenant) wantRejected(r response, texts ...string) {
	n.t.Helper()
	for _, text := range texts {
		if r.status < http.StatusBadRequest || !strings.Contains(r.body, text) {
			n.t.Errorf("got %d %s, want an error with %q", r.status, r.body, text)
		}
	}
}

// addLDAPUser signs in a new entry whose group allows an action.
func (n *tenant) addLDAPUser(d *directory, action string) (name string) {
	name = "ann" + string(n.id)
	d.connect(n, slapdtest.LookupPassword)
	d.addUser(name)
	d.addGroup(n, "staff"+string(n.id), allow("", action), name)
	n.login(name)
	return name
}

func TestDeletingADisabledUserDoesNotAllowASignIn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m, n := newMapped(s, s.startProvider()), s.newTenant("")
	m.enter("readers")
	ldapName := n.addLDAPUser(s.startDirectory(), "s3:*")
	for _, row := range []struct {
		*tenant
		name   string
		signIn func() response
	}{
		{m.tenant, m.userIn("sso"), func() response { return m.present("sso", m.token(groupsClaim("readers"))) }},
		{n, ldapName, func() response { return n.tryLogin(ldapName) }},
	} {
		row.setStatus(row.name, "Inactive")
		row.wantRejected(row.tryV1(row.admin, "DELETE /v1/users/"+row.name+"?cascade=true", ""), "--allow-sign-in")
		row.wantRejected(row.tryQuery(row.admin, "DeleteUser", "UserName", row.name), "DeleteConflict")
		row.wantRejected(row.signIn(), "is disabled")
		row.v1(row.admin, "DELETE /v1/users/"+row.name+"?cascade=true&allow_sign_in=true", "")
		s.pass(time.Second)
		row.wantReads(true, row.must(row.signIn()).credential())
	}
	m.setStatus(m.userIn("sso"), "Inactive")
	m.query(m.admin, "CreateUser", "UserName", "local")
	m.setStatus("local", "Inactive")
	m.query(m.admin, "DeleteUser", "UserName", "local")
	m.v1(m.root, "DELETE /v1/accounts/"+string(m.id)+"?cascade=true&take_buckets=true", "")
}

func TestANewEntryDoesNotInheritABucketPolicy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	d := s.startDirectory()
	for _, named := range []string{
		`"Principal":{"AWS":"arn:aws:sts::ACCOUNT:federated-user/NAME"}`,
		`"Principal":{"AWS":"*"},"Condition":{"StringEquals":{"aws:userid":"ACCOUNT:NAME"}}`,
	} {
		n := s.newTenant("")
		name := n.addLDAPUser(d, "s3:PutObject")
		setPolicy := func(user string) {
			document := policyOf(fmt.Sprintf(`{"Effect":"Allow",%s,"Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket-ACCOUNT/*"}`, named))
			n.must(n.send(n.admin, sigv4.S3, "PUT /bucket-"+string(n.id)+"?policy", "application/json", strings.NewReplacer("ACCOUNT", string(n.id), "NAME", user).Replace(document)))
		}
		replaceEntry := func() {
			d.remove(userDN(name))
			d.addUser(name)
		}
		setPolicy(name)
		n.login(name)
		replaceEntry()
		n.wantRejected(n.tryLogin(name), "ldap relink", "remove those statements")
		n.wantRejected(n.tryV1(n.admin, "DELETE /v1/users/"+name+"?cascade=true&allow_sign_in=true", ""), "bucket-"+string(n.id), "ldap relink "+name, "remove the statements")

		n.v1(n.admin, "POST /v1/identity-providers/ldap/relink", fmt.Sprintf(`{"user":%q}`, name))
		n.login(name)

		replaceEntry()
		setPolicy(name + "2")
		n.v1(n.admin, "DELETE /v1/users/"+name+"?cascade=true", "")
		s.pass(time.Second)
		n.wantReads(false, n.login(name))
	}
}
