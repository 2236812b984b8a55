package revocationtest

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/internal/wait"
)

// relay forwards connections to a directory, and counts them.
type relay struct {
	url            string
	opened, closed atomic.Int64
	clients        sync.Map // of net.Conn
}

func (d *directory) startRelay() *relay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.site.check(err)
	d.site.t.Cleanup(func() { listener.Close() })
	r := &relay{url: "ldap://" + listener.Addr().String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			r.opened.Add(1)
			r.clients.Store(client, nil)
			go r.forward(client, strings.TrimPrefix(d.url, "ldap://"))
		}
	}()
	return r
}

func (r *relay) forward(client net.Conn, address string) {
	defer r.closed.Add(1)
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(client, server) }()
	_, _ = io.Copy(server, client)
}

func TestACheckReusesItsConnections(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	f := newStaff(s, s.startDirectory(), 12)
	r := f.d.startRelay()
	f.configure(func(c *ldap.Config) { c.URL = r.url })
	for _, name := range f.names[:6] {
		f.d.replace(userDN(name), "shadowExpire", "1")
	}
	f.check(f.checkDirectory())
	f.wantReads(false, f.programs[:6]...)
	f.wantReads(true, f.programs[6:]...)
	if opened := r.opened.Load(); opened > 4 {
		t.Errorf("the check has opened %d connections", opened)
	}
	wait.For(t, func() error {
		if open := r.opened.Load() - r.closed.Load(); open > 0 {
			return fmt.Errorf("%d connections are still open", open)
		}
		return nil
	})

	ctx := ldap.ReuseConnections(t.Context())
	for range 2 { // the server closes the idle connection
		_, err := f.directories[f.id].Find(ctx, f.names[6])
		f.check(err)
		for client := range r.clients.Range {
			client.(net.Conn).Close()
		}
	}
}
