package gateway

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/dnscache"
)

func TestOnlyConnectionsToTheStoreHaveAUserTimeout(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	at, _ := url.Parse(server.URL)
	g, err := New(Config{Sidecar: Inside{}, Backend: at, Store: at, Key: sigv4.Credentials{AccessKeyID: backendKey}})
	if err != nil {
		t.Fatal(err)
	}
	for transport, want := range map[*http.Transport]int{g.config.StoreTransport: 30_000, g.first.config.Transport.(*direct).next: 0} {
		conn, err := transport.DialContext(t.Context(), "tcp", at.Host)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		got := -1
		socket, _ := conn.(*bulkConn).Conn.(*net.TCPConn).SyscallConn()
		_ = socket.Control(func(fd uintptr) { got, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) })
		if got != want || err != nil {
			t.Errorf("TCP_USER_TIMEOUT is %d ms, want %d: %v", got, want, err)
		}
	}
}

func TestOnlyTLSUsesOldAddresses(t *testing.T) {
	t.Parallel()
	for server, want := range map[*url.URL]bool{nil: false, {Scheme: "http"}: false, {Scheme: "https"}: true} {
		if _, isCached := newDialer(server, nil).(*dnscache.Dialer); isCached != want {
			t.Errorf("%v: addresses are cached: %v", server, isCached)
		}
	}
}
