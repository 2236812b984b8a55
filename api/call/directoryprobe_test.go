package call

import (
	"errors"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/internal/freeport"
)

// repairedDirectory is a directory whose server can be replaced.
type repairedDirectory struct{ nodeapi.Directory }

func TestOnlyARejectedLookupPasswordIsProbedRarely(t *testing.T) {
	server := slapdtest.Start(t)
	closed, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	open := func(url, password string) nodeapi.Directory {
		d, err := ldap.New(ldap.Config{URL: url, LookupDN: slapdtest.LookupDN, LookupPassword: password, UserBase: slapdtest.Base})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	for _, row := range []struct {
		name, url, password string
		reusedFor           time.Duration
	}{
		{"the server is down", "ldap://" + closed, slapdtest.LookupPassword, 30 * time.Second},
		{"the password is wrong", server, "wrong", 10 * time.Minute},
		{"the password is wrong, and the next server is down", server + " ldap://" + closed, "wrong", 10 * time.Minute},
	} {
		now := time.Now()
		n := new(Node)
		n.Now = func() time.Time { return now }
		d := &repairedDirectory{open(row.url, row.password)}
		probeAfter := func(pause time.Duration) error {
			now = now.Add(pause)
			return n.ProbeDirectory(t.Context(), d, true)
		}
		if err := probeAfter(0); !errors.Is(err, ldap.ErrUnreachable) {
			t.Fatalf("%s: %v", row.name, err)
		}
		d.Directory = open(server, slapdtest.LookupPassword)
		if probeAfter(row.reusedFor-time.Second) == nil {
			t.Errorf("%s: the directory is probed again too early", row.name)
		}
		if err := probeAfter(time.Second); err != nil {
			t.Errorf("%s: the failure is still reported: %v", row.name, err)
		}
	}
}
