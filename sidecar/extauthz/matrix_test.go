package extauthz

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"google.golang.org/grpc/codes"

	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/internal/matrix"
)

// TestEnvoyGetsTheAnswerOfTheReference puts random requests as Envoy does. None is allowed that the reference engine
// refuses.
func TestEnvoyGetsTheAnswerOfTheReference(t *testing.T) {
	for seed := range uint64(4) {
		w, err := matrix.New(t.Context(), seed)
		if err != nil {
			t.Fatal(err)
		}
		socket := filepath.Join(t.TempDir(), "s")
		l, err := sidecar.Socket{Path: socket, Group: -1}.Listen()
		if err != nil {
			t.Fatal(err)
		}
		background(t, func(ctx context.Context) error {
			return sidecar.NewServer(sidecar.DefaultServerConfig(), w.Sidecar).Serve(ctx, l)
		})
		asks, err := client.New(client.Config{Socket: socket, Name: "test"})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = asks.Close() })
		server := New(Config{Sidecar: asks})
		envoy := &matrix.Interface{Name: "Envoy", Blind: []string{"s3:TlsVersion", "s3:ExistingObjectTag"}, Bodiless: true, Allows: func(c *matrix.Case) (bool, string) {
			answer, err := server.Check(t.Context(), fromEnvoy(c))
			if err != nil {
				t.Fatal(err)
			}
			return answer.GetStatus().GetCode() == int32(codes.OK), answer.GetDeniedResponse().GetBody()
		}}
		for range 150 {
			if wrong, _ := w.Wrong(envoy, w.Case()); wrong != "" {
				t.Fatalf("seed %d: %s", seed, wrong)
			}
		}
	}
}

// fromEnvoy is what Envoy sends about a request.
func fromEnvoy(c *matrix.Case) *authv3.CheckRequest {
	r := c.Received()
	h := &authv3.AttributeContext_HttpRequest{Method: r.Method, Path: r.RequestURI, Host: r.Host, Scheme: "http", HeaderMap: &corev3.HeaderMap{Headers: []*corev3.HeaderValue{
		raw(":authority", r.Host), raw(":path", r.RequestURI), raw(":method", r.Method), raw(":scheme", "http"),
	}}}
	for name, values := range r.Header {
		for _, value := range values {
			add(strings.ToLower(name), value)(h)
		}
	}
	a := &authv3.AttributeContext{
		Source: &authv3.AttributeContext_Peer{Address: &corev3.Address{Address: &corev3.Address_SocketAddress{
			SocketAddress: &corev3.SocketAddress{Address: c.Remote.String(), PortSpecifier: &corev3.SocketAddress_PortValue{PortValue: 999}},
		}}},
		Request: &authv3.AttributeContext_Request{Http: h},
	}
	a.TlsSession = new(authv3.AttributeContext_TLSSession) // Envoy sends a session for plain HTTP too
	if c.TLS != "" {
		a.TlsSession.Sni = "s3.example.org"
	}
	return &authv3.CheckRequest{Attributes: a}
}
