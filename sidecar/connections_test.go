package sidecar

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/doorward/doorward/sidecar/client"
)

func TestASidecarServesAConnectionForEachOfManyThreads(t *testing.T) {
	t.Parallel()
	const threads = 1100
	s := serve(t)
	c := s.connect(t, client.Config{Connections: threads})
	q := s.question(cred("AKIAALICE"), "GET", "/bucket/x")
	for n := range threads {
		if _, err := c.Check(t.Context(), &q); err != nil {
			t.Fatalf("connection %d: %v", n+1, err)
		}
	}
}

func TestConnectionsBeyondTheLimitCauseOneWarning(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	s := serve(t, func(c *ServerConfig) {
		c.MaxConnections = 2
		c.Logger = slog.New(slog.NewTextHandler(&log, nil))
	})
	q := s.question(cred("AKIAALICE"), "GET", "/bucket/x")
	for n := range 5 {
		if _, err := s.connect(t, client.Config{}).Check(t.Context(), &q); (err == nil) != (n < 2) {
			t.Errorf("connection %d: %v", n+1, err)
		}
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	if text := log.String(); strings.Count(text, "too many connections") != 1 || !strings.Contains(text, "limit=2") {
		t.Errorf("the log has %q, want one warning with the limit", text)
	}
}
