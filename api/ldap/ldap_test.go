package ldap

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

func config(url string) Config {
	return Config{
		URL: url, LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword,
		UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
		Policies: map[string][]string{
			"CN=staff, OU=groups, DC=example, DC=org": {"readonly", "uploads"},
			slapdtest.AliceDN:                         {"own", "readonly"},
		},
	}
}

func TestAuthenticate(t *testing.T) {
	url := slapdtest.Start(t)
	d, err := New(config(url))
	if err != nil {
		t.Fatal(err)
	}
	p, err := d.Authenticate(t.Context(), "ALICE", "alice-secret")
	if err != nil || p.Name != "alice" || p.DN != slapdtest.AliceDN || !slices.Equal(p.Groups, []string{slapdtest.StaffDN}) ||
		!slices.Equal(p.Policies, []string{"own", "readonly", "uploads"}) {
		t.Errorf("alice: %+v, %v", p, err)
	}
	if p, err := d.Authenticate(t.Context(), "bob", "bob-secret"); err != nil || len(p.Policies)+len(p.Groups) > 0 {
		t.Errorf("bob, who has no group and no policy: %+v, %v", p, err)
	}
	for situation, c := range map[string][2]string{
		"a wrong password":                {"alice", "bob-secret"},
		"an empty password":               {"alice", ""},
		"an empty name":                   {"", "alice-secret"},
		"nobody of that name":             {"carol", "alice-secret"},
		"a wildcard":                      {"*", "alice-secret"},
		"a wildcard at the end":           {"ali*", "alice-secret"},
		"a filter that is closed early":   {"alice)(uid=*", "alice-secret"},
		"a filter that is always true":    {"*)(|(uid=*", "alice-secret"},
		"a name with a zero byte":         {"alice\x00", "alice-secret"},
		"the password of another account": {"alice", slapdtest.LookupPassword},
	} {
		if p, err := d.Authenticate(t.Context(), c[0], c[1]); !errors.Is(err, ErrRefused) || p.DN != "" {
			t.Errorf("%s: %+v, %v", situation, p, err)
		}
	}
}

// TestEveryGroupCounts finds outer groups and a primary group, which lists no members, and
// knows the groups of a user however the name was typed.
func TestEveryGroupCounts(t *testing.T) {
	c := config(slapdtest.Start(t))
	c.Policies = map[string][]string{
		"commonName=Outer,ou=groups," + slapdtest.Base: {"deny-outer"},
		"2.5.4.3=domain , ou=groups," + slapdtest.Base: {"deny-domain"},
		"cn=Renamed,ou=groups," + slapdtest.Base:       {"nothing"},
	}
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	missing, err := d.Check(t.Context())
	if err != nil || !slices.Equal(missing, []string{"cn=Renamed,ou=groups," + slapdtest.Base}) {
		t.Errorf("missing %q, %v", missing, err)
	}
	for _, typed := range []string{"carol", "CAROL"} {
		p, err := d.Authenticate(t.Context(), typed, "carol-secret")
		slices.Sort(p.Groups)
		if err != nil || p.Name != "carol" || !slices.Equal(p.Groups, []string{slapdtest.DomainDN, slapdtest.InnerDN, slapdtest.OuterDN}) ||
			!slices.Equal(p.Policies, []string{"deny-domain", "deny-outer"}) {
			t.Errorf("%s: %+v, %v", typed, p, err)
		}
	}
}

// TestOfSeveralNamesTheTypedOneCounts: another value may be somebody else's name.
func TestOfSeveralNamesTheTypedOneCounts(t *testing.T) {
	c := config(slapdtest.Start(t))
	for typed, want := range map[string]string{"zcarol": "zcarol", "Carol": "carol"} {
		d, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		if p, err := d.Authenticate(t.Context(), typed, "carol-secret"); err != nil || p.Name != want {
			t.Errorf("%s is %q, %v", typed, p.Name, err)
		}
	}
	c.UserFilter, c.NameAttribute = "(mail=%s)", "UID"
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	if p, err := d.Authenticate(t.Context(), "carol@example.org", "carol-secret"); !errors.Is(err, ErrRefused) {
		t.Errorf("with two names, none of them typed: %+v, %v", p, err)
	}
	c.UserFilter = "(cn=%s)"
	if d, err = New(c); err != nil {
		t.Fatal(err)
	}
	if p, err := d.Authenticate(t.Context(), "bob", "bob-secret"); err != nil || p.Name != "bob" {
		t.Errorf("an attribute in capitals: %+v, %v", p, err)
	}
}

// TestAHandshakeThatIsNeverAnsweredEnds asks a server that agrees to StartTLS and then
// says nothing, as often as there are places.
func TestAHandshakeThatIsNeverAnsweredEnds(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // ends with the listener
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() { // ends when the client gives up
				defer conn.Close()
				b := make([]byte, 4096)
				if n, err := conn.Read(b); err == nil && n > 4 {
					conn.Write([]byte{0x30, 0x0c, 2, 1, b[4], 0x78, 7, 10, 1, 0, 4, 0, 4, 0})
				}
				io.Copy(io.Discard, conn)
			}()
		}
	}()
	c := config("ldap://" + l.Addr().String())
	c.StartTLS, c.Timeout = true, 50*time.Millisecond
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	for range maxAsking + 1 {
		if _, err := d.Authenticate(context.Background(), "alice", "alice-secret"); !errors.Is(err, ErrUnreachable) {
			t.Errorf("%v", err)
		}
	}
}

func TestANameThatTwoUsersHaveIsRefused(t *testing.T) {
	c := config(slapdtest.Start(t))
	c.UserFilter = "(mail=%s)"
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.Authenticate(t.Context(), "same@example.org", "alice-secret"); !errors.Is(err, ErrRefused) {
		t.Errorf("%v", err)
	}
}

func TestALookupAccountThatIsRefusedIsNotTheUsersFault(t *testing.T) {
	c := config(slapdtest.Start(t))
	c.LookupPassword = "wrong"
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.Authenticate(t.Context(), "alice", "alice-secret"); !errors.Is(err, ErrUnreachable) || errors.Is(err, ErrRefused) {
		t.Errorf("%v", err)
	}
}

// TestADirectoryThatSaysNothingIsGivenUp asks a listener that never answers.
func TestADirectoryThatSaysNothingIsGivenUp(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := config("ldap://" + l.Addr().String())
	c.Timeout = 100 * time.Millisecond
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.Authenticate(context.Background(), "alice", "alice-secret"); !errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
}

func TestSettingsThatCannotWorkAreRefused(t *testing.T) {
	for says, change := range map[string]func(*Config){
		"in plain text":       func(c *Config) { c.URL = "ldap://ldap.example.org" },
		"want ldaps://HOST":   func(c *Config) { c.URL = "http://ldap.example.org" },
		"already uses TLS":    func(c *Config) { c.URL, c.StartTLS = "ldaps://ldap.example.org", true },
		"lookup account":      func(c *Config) { c.LookupPassword = "" },
		"user base":           func(c *Config) { c.UserBase = "" },
		"%s is missing":       func(c *Config) { c.UserFilter = "(uid=alice)" },
		"%d is missing":       func(c *Config) { c.GroupFilter = "(cn=staff)" },
		"ldap filter":         func(c *Config) { c.UserFilter = "(uid=%s" },
		"is not a DN":         func(c *Config) { c.Policies = map[string][]string{"staff": {"readonly"}} },
		"authorities nowhere": func(c *Config) { c.Authorities = "nowhere" },
	} {
		c := config("ldap://127.0.0.1")
		change(&c)
		first, _, _ := strings.Cut(says, " nowhere")
		if _, err := New(c); err == nil || !strings.Contains(err.Error(), first) {
			t.Errorf("%s: %v", says, err)
		}
	}
}

func FuzzFilter(f *testing.F) {
	for _, name := range []string{"alice", "*", ")(uid=*", "%d", "%s", "\\", "\x00é"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		got := filled("(&(uid=%s)(member=%d))", name, name)
		if strings.Count(got, "(") != 3 || strings.Count(got, ")") != 3 || strings.Contains(got, "*") {
			t.Errorf("%q", got)
		}
	})
}

func TestAMappingInEveryFormIsRead(t *testing.T) {
	textfiletest.Each(t, "{\n \"cn=Büro,dc=example\": [\"readonly\"]\n}\n", func(t *testing.T, file string) {
		got, err := ReadPolicies(file)
		if err != nil || len(got) != 1 || !slices.Equal(got["cn=Büro,dc=example"], []string{"readonly"}) {
			t.Errorf("%v, %v", got, err)
		}
	})
}

// TestAGroupOnTwoLinesIsRefused: of two lists that were joined, the first may have a Deny.
func TestAGroupOnTwoLinesIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "policies.json")
	if err := os.WriteFile(file, []byte("{\n \"cn=staff,dc=example\": [\"no-deletes\"],\n \"cn=staff,dc=example\": [\"readwrite\"]\n}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadPolicies(file); err == nil || !strings.Contains(err.Error(), `line 3, column 2: "cn=staff,dc=example" appears twice`) {
		t.Errorf("%v, %v", got, err)
	}
}
