package ldap

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
)

const (
	peopleBase, groupsBase = "ou=people," + slapdtest.Base, "ou=groups," + slapdtest.Base

	primaryDN, projectDN, emptyDN = "cn=primary," + groupsBase, "cn=project," + groupsBase, "cn=empty," + groupsBase
	outsideDN, roleDN             = "cn=outside," + peopleBase, "cn=role," + groupsBase
)

// startPOSIXDirectory adds posixGroups. alice has the primary group 100.
func startPOSIXDirectory(t *testing.T) Config {
	address := slapdtest.Start(t)
	conn, err := ldap.DialURL(address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	err = conn.Bind(slapdtest.LookupDN, slapdtest.LookupPassword)
	for dn, attributes := range map[string]string{
		primaryDN: "objectClass:posixGroup gidNumber:100",
		projectDN: "objectClass:posixGroup gidNumber:5000 memberUid:alice",
		emptyDN:   "objectClass:posixGroup gidNumber:5001",
		outsideDN: "objectClass:posixGroup gidNumber:5002 memberUid:alice",
		roleDN:    "objectClass:organizationalRole roleOccupant:" + slapdtest.AliceDN,
	} {
		r := ldap.NewAddRequest(dn, nil)
		for _, attribute := range strings.Fields(attributes) {
			name, value, _ := strings.Cut(attribute, ":")
			r.Attribute(name, []string{value})
		}
		err = errors.Join(err, conn.Add(r))
	}
	if err != nil {
		t.Fatal(err)
	}
	return config(address)
}

func open(t *testing.T, c Config) *Directory {
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestGroupsOfAPOSIXUser(t *testing.T) {
	t.Parallel()
	site := startPOSIXDirectory(t)
	for name, test := range map[string]struct {
		change func(*Config)
		want   []string
	}{
		"the default filter":        {func(*Config) {}, []string{slapdtest.StaffDN, primaryDN, projectDN}},
		"a filter for other groups": {func(c *Config) { c.GroupFilter = groupsOfNames }, []string{slapdtest.StaffDN}},
		"a filter for one group":    {func(c *Config) { c.GroupFilter = "(&(cn=project)(memberUid=%s))" }, []string{projectDN}},
		"a filter that excludes":    {func(c *Config) { c.GroupFilter = "(&(memberUid=%s)(!(description=%s)))" }, []string{primaryDN, projectDN}},
		"overlapping bases": {
			func(c *Config) {
				c.UserBase, c.GroupBase = groupsBase+"; "+peopleBase+";"+slapdtest.Base+";", groupsBase+";"+slapdtest.Base
			},
			[]string{slapdtest.StaffDN, outsideDN, primaryDN, projectDN},
		},
		"anonymous lookups": {func(c *Config) { c.LookupDN, c.LookupPassword = "", "" }, []string{slapdtest.StaffDN, primaryDN, projectDN}},
	} {
		c := site
		test.change(&c)
		p, err := open(t, c).Authenticate(t.Context(), "alice", "alice-secret")
		if slices.Sort(p.Groups); err != nil || !slices.Equal(p.Groups, test.want) {
			t.Errorf("%s: %q, %v; want %q", name, p.Groups, err, test.want)
		}
	}
	site.GroupBase += ";ou=missing," + slapdtest.Base
	if _, err := open(t, site).Find(t.Context(), "alice"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("a missing base may have had a Deny, but the error is %v", err)
	}
}

func TestEntriesThatReachNoUser(t *testing.T) {
	t.Parallel()
	c := startPOSIXDirectory(t)
	all := []string{slapdtest.AliceDN, slapdtest.StaffDN, slapdtest.DomainDN, projectDN, emptyDN, outsideDN, roleDN, peopleBase, groupsBase, slapdtest.Base}
	for filter, reaching := range map[string][]string{
		"":                                   {slapdtest.StaffDN, projectDN, emptyDN},
		groupsOfNames:                        {slapdtest.StaffDN},
		"(&(cn=Staff)(member=%d))":           {slapdtest.StaffDN},
		"(&(cn=Staff)(member=%d)(!(ou=%s)))": {slapdtest.StaffDN},
		"(roleOccupant=%d)":                  {roleDN, slapdtest.StaffDN, projectDN, emptyDN},
	} {
		c.GroupFilter = filter
		d := open(t, c)
		reaching = append(reaching, slapdtest.AliceDN, slapdtest.DomainDN) // a primary group of Active Directory needs no filter
		for _, dn := range all {
			if entry, err := d.Locate(t.Context(), dn, ""); err != nil || (entry.CheckReach() == nil) != slices.Contains(reaching, dn) {
				t.Errorf("with the filter %q, %s is %+v, %v", filter, dn, entry, err)
			}
		}
	}
}

func TestOnlyASingleChainRuleReplacesTheExpansion(t *testing.T) {
	for filter, want := range map[string]bool{
		"(&(objectClass=group)(member" + inChain + "=%d))":         true,
		"(|(member" + inChain + "=%d)(uniqueMember=%d))":           false,
		"(&(member=%d)(memberOf" + inChain + "=cn=s3,dc=example))": false,
	} {
		if got := (&Config{GroupFilter: filter}).findsOuterGroups(); got != want {
			t.Errorf("%s: %v", filter, got)
		}
	}
}

// TestTheDigestOfDefaultSettingsIsStable has the value of release 0.21.
func TestTheDigestOfDefaultSettingsIsStable(t *testing.T) {
	if got := open(t, config("ldap://127.0.0.1")).SettingsDigest(); got != "42e993c711fbc8e3" {
		t.Errorf("the digest is %s", got)
	}
}

func checkBases(t *testing.T, text string) {
	all, _ := parseBases(text)
	for _, base := range all {
		if !strings.Contains(text, base) || !all.contain(base) {
			t.Errorf("%q has the base %q", text, base)
		}
	}
}

func FuzzParseBases(f *testing.F) {
	f.Add(`ou=a\;b,dc=x; dc=y;`)
	f.Fuzz(checkBases)
}

func TestBasesAreDNs(t *testing.T) {
	if all, err := parseBases(`ou=a\;b,dc=x; dc=y;`); err != nil || !slices.Equal(all, bases{`ou=a\;b,dc=x`, "dc=y"}) {
		t.Errorf("%q, %v", all, err)
	}
	for _, c := range []Config{{UserBase: "dc=x;people"}, {UserBase: "dc=x", GroupBase: "groups"}} {
		c.URL = "ldap://127.0.0.1"
		if _, err := New(c); err == nil || !strings.Contains(err.Error(), "is not a DN") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	random, pieces := rand.New(rand.NewPCG(1, 0)), []string{"dc=x", ";", ",", `\`, " ", "ou=A"}
	for range 5000 {
		var text strings.Builder
		for range random.IntN(8) {
			text.WriteString(pieces[random.IntN(len(pieces))])
		}
		checkBases(t, text.String())
	}
}
