package sidecar

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// TestARequestIsDescribedAlike holds the two functions against each other that describe a request of
// net/http: for a server with the authorizer inside, and for one that asks on the socket.
func TestARequestIsDescribedAlike(t *testing.T) {
	t.Parallel()
	for _, remote := range []string{"192.0.2.1:80", "[::ffff:192.0.2.1]:80", "[2001:db8::1]:80", "192.0.2.1", "@"} {
		for _, version := range []uint16{0, tls.VersionTLS12, tls.VersionTLS13} {
			r := httptest.NewRequest(http.MethodPut, "/b/a%20b?x-id=PutObject", strings.NewReader("body"))
			r.RemoteAddr, r.Host = remote, "s3.example"
			r.Header["X-Amz-Meta-A"] = []string{"1", "2"}
			if version != 0 {
				r.TLS = &tls.ConnectionState{Version: version}
			}
			asked := client.FromHTTP(r)
			var onSocket Request
			onSocket.take(&asked, nil)
			inside := FromHTTP(r)
			for _, q := range []*Request{&onSocket, &inside} {
				slices.SortFunc(q.Headers, func(a, b protocol.Pair) int { return strings.Compare(a.Name+a.Value, b.Name+b.Value) })
			}
			if inside.Method != onSocket.Method || inside.Target != onSocket.Target || !slices.Equal(inside.Headers, onSocket.Headers) ||
				connected(inside.Remote, inside.Secure, inside.TLSVersion) != connected(onSocket.Remote, onSocket.Secure, onSocket.TLSVersion) {
				t.Errorf("from %s with TLS %#x: inside %+v, on the socket %+v", remote, version, inside, onSocket)
			}
		}
	}
}
