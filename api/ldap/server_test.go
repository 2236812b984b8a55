package ldap

import (
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
)

// startBroken starts a server that counts its connections, and closes them or leaves them without a response.
func startBroken(t *testing.T, hangs bool) (url string, connections *atomic.Int32) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	connections = new(atomic.Int32)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			connections.Add(1)
			if hangs {
				defer conn.Close()
			} else {
				conn.Close()
			}
		}
	}()
	return "ldap://" + l.Addr().String(), connections
}

func newDirectory(t *testing.T, c Config) *Directory {
	t.Helper()
	d, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestAQueryFailsOverAndLaterOnesStartAtTheWorkingServer(t *testing.T) {
	t.Parallel()
	hanging, waited := startBroken(t, true)
	closing, closed := startBroken(t, false)
	spare, spared := startBroken(t, false)
	c := config(hanging + ", " + closing + " " + slapdtest.Start(t) + "," + spare)
	c.Timeout = 12 * time.Second
	d := newDirectory(t, c)
	if _, err := d.Authenticate(t.Context(), "alice", "alice-secret"); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Authenticate(t.Context(), "alice", "wrong"); !errors.Is(err, ErrRefused) {
		t.Errorf("a wrong password: %v", err)
	}
	if _, err := d.Locate(t.Context(), "cn=none,"+slapdtest.Base, ""); !errors.Is(err, ErrNoEntry) {
		t.Errorf("a missing entry: %v", err)
	}
	if waited.Load() != 1 || closed.Load() != 1 || spared.Load() != 0 {
		t.Errorf("the other servers had %d, %d and %d connections, want 1, 1 and 0", waited.Load(), closed.Load(), spared.Load())
	}
}

func TestTheErrorNamesEachServerThatFailed(t *testing.T) {
	first, _ := startBroken(t, false)
	second, _ := startBroken(t, false)
	_, err := newDirectory(t, config(first+","+second)).Find(t.Context(), "alice")
	if !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), first) || !strings.Contains(err.Error(), second) {
		t.Error(err)
	}
}

func TestEveryServerNeedsTLS(t *testing.T) {
	if _, err := New(config("ldaps://one.example.org,ldap://two.example.org")); err == nil || !strings.Contains(err.Error(), "plain text") {
		t.Error(err)
	}
}

func TestAUserWhoTypesAnotherAttributeIsFoundByName(t *testing.T) {
	c := config(slapdtest.Start(t))
	for filter, isAdmitted := range map[string]bool{
		"(mail=%s)":                    true,
		"(mail=%s@example.org)":        true,
		"(uid:caseExactMatch:=%s)":     true,
		"(&(mail=%s)(!(uidNumber=0)))": false,
		"(&(uid=%s)(!(uidNumber=0)))":  false,
		"(employeeNumber=%s)":          false,
	} {
		c.UserFilter = filter
		if p, err := newDirectory(t, c).Find(t.Context(), "bob"); isAdmitted && p.DN != slapdtest.BobDN || !isAdmitted && !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %q, %v", filter, p.DN, err)
		}
	}
	c.UserFilter = "(cn=%s)"
	if p, err := newDirectory(t, c).Find(t.Context(), "b*"); !errors.Is(err, ErrRefused) {
		t.Errorf("a wildcard finds %q, %v", p.DN, err)
	}
}

func TestANameCanBeginWithADomain(t *testing.T) {
	d := newDirectory(t, config(slapdtest.Start(t)))
	if p, err := d.Authenticate(t.Context(), `CORP\alice`, "alice-secret"); err != nil || p.Name != "alice" {
		t.Errorf("%q, %v", p.Name, err)
	}
	if _, err := d.Authenticate(t.Context(), `alice\bob`, "alice-secret"); !errors.Is(err, ErrRefused) {
		t.Errorf("the password of the domain's namesake: %v", err)
	}
}

// The lookup takes three quarters of the timeout, on the fake clock of the test.
func TestTheOnlyServerHasTheWholeTimeoutOnAReusedConnection(t *testing.T) {
	closing, _ := startBroken(t, false)
	d := newDirectory(t, config(closing))
	synctest.Test(t, func(t *testing.T) {
		ctx := ReuseConnections(t.Context())
		client, _ := net.Pipe()
		idle := ldap.NewConn(client, false)
		idle.Start()
		release(ctx, idle)
		err := d.lookUp(ctx, func(*ldap.Conn) error {
			time.Sleep(d.config.Timeout * 3 / 4)
			return nil
		})
		if err != nil || idle.IsClosing() {
			t.Errorf("the connection was closed during the lookup: %v", err)
		}
	})
}
