package dev

import (
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/internal/wait"
)

// TestStoppingTheS3ServerClosesIdleConnections, because the server does not exit while it waits for a first request on one.
func TestStoppingTheS3ServerClosesIdleConnections(t *testing.T) {
	dir, err := os.MkdirTemp("", "dev") // short, for the socket in it
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, s3Program), []byte("#!/bin/sh\nwhile read -r line; do :; done\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	s, err := startS3(Config{Dir: dir, Err: io.Discard, Shared: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	listener, err := net.Listen("unix", filepath.Join(dir, "backend", "s3.sock"))
	if err != nil {
		t.Fatal(err)
	}
	var closed atomic.Bool
	server := http.Server{
		Handler:   http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}),
		ConnState: func(_ net.Conn, state http.ConnState) { closed.Store(state == http.StateClosed) },
	}
	go server.Serve(listener)
	defer server.Close()

	backend, err := s.await(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	response, err := (&http.Client{Transport: backend.Transport}).Get(backend.Backend.String())
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if err := s.Stop(); err != nil {
		t.Error(err)
	}
	wait.Until(t, "the connection is closed", closed.Load)
}
