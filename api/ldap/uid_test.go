package ldap

import (
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
)

// addEntry adds an entry whose attributes have the form NAME:VALUE, separated by semicolons.
func addEntry(t *testing.T, address, dn, attributes string) {
	t.Helper()
	conn, err := ldap.DialURL(address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.Bind(slapdtest.LookupDN, slapdtest.LookupPassword); err != nil {
		t.Fatal(err)
	}
	values := map[string][]string{}
	for attribute := range strings.SplitSeq(attributes, ";") {
		name, value, _ := strings.Cut(attribute, ":")
		values[name] = append(values[name], value)
	}
	r := ldap.NewAddRequest(dn, nil)
	for name, all := range values {
		r.Attribute(name, all)
	}
	if err := conn.Add(r); err != nil {
		t.Fatal(err)
	}
}

func addPOSIXGroup(t *testing.T, address, name, member string) (dn string) {
	t.Helper()
	dn = "cn=" + name + "," + groupsBase
	addEntry(t, address, dn, "objectClass:posixGroup;objectClass:extensibleObject;gidNumber:7000;"+member)
	return dn
}

func TestPOSIXGroupsCanListMembersByDN(t *testing.T) {
	t.Parallel()
	address := slapdtest.Start(t)
	want := []string{
		addPOSIXGroup(t, address, "a", "member:"+slapdtest.BobDN),
		addPOSIXGroup(t, address, "b", "uniqueMember:"+slapdtest.BobDN),
		addPOSIXGroup(t, address, "c", "uniqueMember:cn=a,"+groupsBase),
	}
	addPOSIXGroup(t, address, "d", "uniqueMember:"+slapdtest.AliceDN)
	p, err := open(t, config(address)).Find(t.Context(), "bob")
	slices.Sort(p.Groups)
	if err != nil || !slices.Equal(p.Groups, want) {
		t.Errorf("%q, %v; want %q", p.Groups, err, want)
	}
}

func TestMemberUIDMatchesEachUIDThatNoOtherUserHas(t *testing.T) {
	t.Parallel()
	address := slapdtest.Start(t)
	addEntry(t, address, "cn=Eve,"+peopleBase, "objectClass:inetOrgPerson;sn:E;uid:ob;uid:e.stone;uid:alice;uid:b%s;uid:*;uid:carol ")
	byName, byUID := addPOSIXGroup(t, address, "a", "memberUid:Eve"), addPOSIXGroup(t, address, "b", "memberUid:e.stone")
	for _, other := range []string{"alice", "bob", "carol"} {
		addPOSIXGroup(t, address, other, "memberUid:"+other)
	}
	for title, test := range map[string]struct {
		attribute, name, filter string
		want                    []string
	}{
		"another uid of the entry":  {"uid", "ob", "", []string{byUID}},
		"a name that is no uid":     {"cn", "Eve", "", []string{byName, byUID}},
		"a filter in another case":  {"uid", "ob", "(memberuid=%s)", []string{byUID}},
		"a filter without this uid": {"cn", "Eve", "(&(memberUid=*)(description=%s))", nil},
	} {
		c := config(address)
		c.NameAttribute, c.GroupFilter = test.attribute, test.filter
		p, err := open(t, c).Find(t.Context(), test.name)
		slices.Sort(p.Groups)
		if err != nil || !slices.Equal(p.Groups, test.want) {
			t.Errorf("%s: %q, %v; want %q", title, p.Groups, err, test.want)
		}
	}
}
