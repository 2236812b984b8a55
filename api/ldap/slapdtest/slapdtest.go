// Package slapdtest runs Debian's slapd for tests.
package slapdtest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// The directory that [Start] fills: two users below ou=people, whose passwords are
// their names and "-secret", a lookup account, and a group of alice. Alice has the POSIX ids 10001:100, and bob 0:0.
const (
	Base           = "dc=example,dc=org"
	LookupDN       = "cn=lookup," + Base
	LookupPassword = "lookup-secret"
	AliceDN        = "uid=alice,ou=people," + Base
	BobDN          = "uid=bob,ou=people," + Base
	DArcyDN        = "uid=d'arcy,ou=people," + Base // a name that IAM does not allow
	MaryAnnDN      = "uid=mary ann,ou=people," + Base
	StaffDN        = "cn=Staff,ou=groups," + Base

	// Carol has two uids, carol and zcarol. She is in the group Inner, which is in Outer,
	// which is in Inner; and her primary group, as in Active Directory, is Domain.
	CarolDN  = "cn=Carol,ou=people," + Base
	InnerDN  = "cn=Inner,ou=groups," + Base
	OuterDN  = "cn=Outer,ou=groups," + Base
	DomainDN = "cn=Domain,ou=groups," + Base
)

const configuration = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.2.840.113556.1.4.146 NAME 'objectSid' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 SINGLE-VALUE )
attributetype ( 1.2.840.113556.1.4.98 NAME 'primaryGroupID' EQUALITY integerMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 SINGLE-VALUE )
attributetype ( 1.2.840.113556.1.4.8 NAME 'userAccountControl' EQUALITY integerMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 SINGLE-VALUE )
attributetype ( 1.2.840.113556.1.4.159 NAME 'accountExpires' EQUALITY integerMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 SINGLE-VALUE )
attributetype ( 2.16.840.1.113730.3.8.3.1 NAME 'ipaUniqueID' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )
objectclass ( 1.2.840.113556.1.5.6 NAME 'securityPrincipal' SUP top AUXILIARY MAY ( objectSid $ primaryGroupID ) )
modulepath /usr/lib/ldap
moduleload back_mdb
pidfile %[1]s/slapd.pid
disallow bind_anon
database mdb
maxsize 10485760
suffix "` + Base + `"
rootdn "` + LookupDN + `"
rootpw ` + LookupPassword + `
directory %[1]s/db
`

const entries = `dn: ` + Base + `
objectClass: dcObject
objectClass: organization
o: Example
dc: example

dn: ou=people,` + Base + `
objectClass: organizationalUnit
ou: people

dn: ou=groups,` + Base + `
objectClass: organizationalUnit
ou: groups

dn: ` + AliceDN + `
objectClass: inetOrgPerson
objectClass: posixAccount
uid: alice
uidNumber: 10001
gidNumber: 100
homeDirectory: /home/alice
cn: Alice
sn: A
mail: same@example.org
userPassword: alice-secret

dn: ` + BobDN + `
objectClass: inetOrgPerson
objectClass: posixAccount
uid: bob
uidNumber: 0
gidNumber: 0
homeDirectory: /root
cn: Bob
sn: B
mail: same@example.org
userPassword: bob-secret

dn: ` + CarolDN + `
objectClass: inetOrgPerson
objectClass: securityPrincipal
uid: zcarol
uid: carol
cn: Carol
sn: C
mail: carol@example.org
objectSid:: AQUAAAAAAAUVAAAAAQAAAAIAAAADAAAAUQQAAA==
primaryGroupID: 513
userPassword: carol-secret

dn: ` + DArcyDN + `
objectClass: inetOrgPerson
uid: d'arcy
cn: D'Arcy
sn: D
userPassword: darcy-secret

dn: ` + MaryAnnDN + `
objectClass: inetOrgPerson
uid: mary ann
cn: Mary Ann
sn: M
userPassword: mary-secret

dn: ` + InnerDN + `
objectClass: groupOfNames
cn: Inner
member: ` + CarolDN + `
member: ` + OuterDN + `

dn: ` + OuterDN + `
objectClass: groupOfNames
cn: Outer
member: ` + InnerDN + `

dn: ` + DomainDN + `
objectClass: groupOfNames
objectClass: securityPrincipal
cn: Domain
objectSid:: AQUAAAAAAAUVAAAAAQAAAAIAAAADAAAAAQIAAA==
member: ` + BobDN + `x

dn: ` + StaffDN + `
objectClass: groupOfNames
cn: Staff
member: ` + AliceDN + `
`

// Start runs slapd on loopback until the test ends and returns its URL. Where there
// is no slapd the test is skipped, and says what it needs; it fails where
// DOORWARD_REQUIRE_CLIENTS is set. settings are further lines for slapd.conf.
func Start(t testing.TB, settings ...string) string {
	t.Helper()
	slapd, err := exec.LookPath("slapd")
	if err != nil {
		if slapd, err = exec.LookPath("/usr/sbin/slapd"); err != nil {
			if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
				t.Fatal("there is no slapd: apt-get install slapd")
			}
			t.Skip("SKIPPED: there is no slapd, so nothing about LDAP is tested here: apt-get install slapd")
		}
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "db"), 0o700); err != nil {
		t.Fatal(err)
	}
	conf, ldif := filepath.Join(dir, "slapd.conf"), filepath.Join(dir, "entries.ldif")
	if err := os.WriteFile(conf, []byte(fmt.Sprintf(configuration, dir)+strings.Join(settings, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(ldif, []byte(entries), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(slapd, "-T", "add", "-f", conf, "-l", ldif).CombinedOutput(); err != nil {
		t.Fatalf("slapadd: %v\n%s", err, out)
	}
	address := freeAddress(t)
	run := exec.Command(slapd, "-h", "ldap://"+address, "-f", conf, "-d", "0")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { run.Process.Kill(); run.Wait() })
	wait.For(t, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return "ldap://" + address
}

func freeAddress(t testing.TB) string {
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
