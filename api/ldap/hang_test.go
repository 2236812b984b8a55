package ldap

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/ldap/slapdtest"
)

// passwordFilter passes everything to a server, except that it calls swallow for the right password of alice.
type passwordFilter struct {
	server  net.Conn
	swallow func()
}

func (f passwordFilter) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte("alice-secret")) {
		f.swallow()
		return len(b), nil
	}
	return f.server.Write(b)
}

func startPasswordFilter(t *testing.T, serverURL string, swallow func()) (url string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			defer client.Close()
			if server, err := net.Dial("tcp", strings.TrimPrefix(serverURL, "ldap://")); err == nil {
				defer server.Close()
				go io.Copy(client, server)
				go io.Copy(passwordFilter{server, swallow}, client)
			}
		}
	}()
	return "ldap://" + l.Addr().String()
}

func TestTheNextSignInLeavesAServerThatHangsAtPasswords(t *testing.T) {
	t.Parallel()
	working := slapdtest.Start(t)
	impatient, disconnect := context.WithCancel(t.Context())
	var passwords atomic.Int32
	hanging := startPasswordFilter(t, working, func() {
		passwords.Add(1)
		disconnect()
	})
	c := config(hanging + "," + working)
	c.Timeout = 6 * time.Second
	d := newDirectory(t, c)
	for _, step := range []struct {
		name, password string
		ctx            context.Context
		want           error
		swallowed      int32
	}{
		{"a wrong password", "wrong", t.Context(), ErrRefused, 0},
		{"a client that disconnects", "alice-secret", impatient, ErrUnreachable, 1},
		{"a timeout", "alice-secret", t.Context(), ErrUnreachable, 2},
		{"the next sign-in", "alice-secret", t.Context(), nil, 2},
	} {
		_, err := d.Authenticate(step.ctx, "alice", step.password)
		if !errors.Is(err, step.want) || passwords.Load() != step.swallowed || step.want == ErrUnreachable && !strings.Contains(err.Error(), hanging) {
			t.Fatalf("%s: %v, after %d passwords at the first server", step.name, err, passwords.Load())
		}
	}

	queued, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	d.leaveServer(queued, 1, time.Millisecond)
	if _, err := d.Authenticate(t.Context(), "alice", "alice-secret"); err != nil {
		t.Errorf("after a sign-in that has spent its time in a queue: %v", err)
	}
}
