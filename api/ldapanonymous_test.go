package api

import (
	"fmt"
	"strings"
	"testing"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/nodeapi"
)

// TestADenyNeedsVisibleMembers has a directory like FreeIPA: anonymous clients see the members of groups in only one branch.
func TestADenyNeedsVisibleMembers(t *testing.T) {
	t.Parallel()
	const compat = "ou=compat," + slapdtest.Base
	address := slapdtest.Start(t, `access to dn.subtree="ou=groups,`+slapdtest.Base+`" attrs=member by users read by * none`, "access to * by * read")
	conn, err := goldap.DialURL(address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.Bind(slapdtest.LookupDN, slapdtest.LookupPassword); err != nil {
		t.Fatal(err)
	}
	for _, entry := range [][]string{
		{compat, "objectClass", "organizationalUnit"},
		{"cn=empty," + compat, "objectClass", "posixGroup", "gidNumber", "1"},
		{"cn=a," + compat, "objectClass", "posixGroup", "gidNumber", "2", "memberUid", "bob"},
		{"cn=b," + compat, "objectClass", "posixGroup", "gidNumber", "3", "memberUid", "bob"},
	} {
		r := goldap.NewAddRequest(entry[0], nil)
		for i := 1; i < len(entry); i += 2 {
			r.Attribute(entry[i], entry[i+1:i+2])
		}
		if err := conn.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	var directory struct{ nodeapi.Directory }
	connect := func(dn, password string) {
		directory.Directory, err = ldap.New(ldap.Config{URL: address, LookupDN: dn, LookupPassword: password, UserBase: "ou=people," + slapdtest.Base, GroupBase: slapdtest.Base})
		if err != nil {
			t.Fatal(err)
		}
	}
	connect(slapdtest.LookupDN, slapdtest.LookupPassword)
	w := newWorldAs(t, call.Config{Directories: inFirst(&directory)})
	w.must(w.root, "CreatePolicy", "PolicyName", "open", "PolicyDocument", allow("iam:ListUsers", "*"))
	w.must(w.root, "CreatePolicy", "PolicyName", "closed", "PolicyDocument", strings.Replace(allow("iam:ListUsers", "*"), "Allow", "Deny", 1))
	attach := func(dn, policy string) answer {
		return w.json(w.root, "POST", "/v1/identity-providers/ldap/attach", fmt.Sprintf(`{"dn":%q,"policy":"arn:aws:iam::000000000000:policy/%s"}`, dn, policy))
	}
	w.want(attach(slapdtest.InnerDN, "closed"), 200, "")

	connect("", "")
	w.want(attach(slapdtest.InnerDN, "closed"), 200, "") // it is stored already
	w.want(attach(slapdtest.StaffDN, "open"), 200, "")
	w.want(attach(slapdtest.BobDN, "closed"), 200, "")
	w.want(attach("cn=empty,"+compat, "closed"), 200, "")
	for _, dn := range []string{slapdtest.StaffDN, slapdtest.OuterDN} { // with and without a stored mapping
		if a := attach(dn, "closed"); a.status != 400 || !strings.Contains(a.message, "ldap.lookup_dn") || !strings.Contains(a.message, "add a member") {
			t.Errorf("%s: %d %s", dn, a.status, a.body)
		}
	}
	if attached := w.must(w.root, "ListEntitiesForPolicy", "PolicyArn", "arn:aws:iam::000000000000:policy/closed"); strings.Count(string(attached.body), "<GroupName>") != 3 {
		t.Errorf("the Deny is attached to %s", attached.body)
	}
}
