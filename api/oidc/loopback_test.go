package oidc

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func plainIssuer(name string) Issuer { return Issuer{URL: name, Thumbprints: []string{NoCertificate}} }

func TestPlainHTTPIsForLoopbackInDevelopmentOnly(t *testing.T) {
	dev, server := &Verifier{Loopback: true}, new(Verifier)
	for name, plain := range map[string]bool{
		"localhost:8080/realms/a": true, "127.0.0.1:9000": true, "[::1]:9000/": true,
		"idp.example.com": false, "localhost.example.com": false, "localhost@example.com": false, "192.0.2.1": false,
	} {
		if got := dev.Address(plainIssuer(name)); strings.HasPrefix(got, "http://") != plain {
			t.Errorf("in development: %s", got)
		}
		for _, got := range []string{server.Address(plainIssuer(name)), dev.Address(Issuer{URL: name})} {
			if got != "https://"+name {
				t.Errorf("on a server, or registered with https: %s", got)
			}
		}
	}
	if (Endpoints{Issuer: "https://idp.example.com"}).allows("http://localhost/token") || (Endpoints{Issuer: "http://localhost"}).allows("http://idp.example.com/token") {
		t.Error("an endpoint without TLS is allowed, although it or its issuer is not on loopback")
	}
}

func TestOnlyDevelopmentConnectsToLoopback(t *testing.T) {
	var requests atomic.Int32
	provider := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer provider.Close()
	issuer := plainIssuer(strings.TrimPrefix(provider.URL, "http://"))
	if err := new(Verifier).Try(t.Context(), issuer, time.Now()); err == nil || !strings.Contains(err.Error(), "is an address of this host") {
		t.Errorf("a server: %v", err)
	}
	err := (&Verifier{Loopback: true}).Try(t.Context(), issuer, time.Now())
	if requests.Load() != 1 {
		t.Errorf("%d requests in development: %v", requests.Load(), err)
	}
}
