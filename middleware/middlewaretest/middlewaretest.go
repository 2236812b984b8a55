// Package middlewaretest serves a handler through the middleware during a test.
package middlewaretest

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"

	"github.com/doorward/doorward/middleware"
)

// Listen returns a listener on loopback, and its URL without TLS.
func Listen(t testing.TB) (net.Listener, string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return listener, "http://" + listener.Addr().String()
}

// Serve runs [middleware.Serve] until the test ends.
func Serve(t testing.TB, server *http.Server, listener net.Listener, config middleware.Config) {
	result := make(chan error)
	go func() { result <- middleware.Serve(context.Background(), server, listener, config) }()
	t.Cleanup(func() {
		_ = server.Close() // it fails only to close the listener
		if err := <-result; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
}
