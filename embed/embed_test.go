package embed

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// TestAStoreThatStaysAwayIsToldOnceForEachReason: it is tried every second, for hours.
func TestAStoreThatStaysAwayIsToldOnceForEachReason(t *testing.T) {
	var out bytes.Buffer
	lost := Log(slog.New(slog.NewTextHandler(&out, nil))).SourceLost
	for _, reason := range []string{"refused", "refused", "refused", "no route", "no route", "refused"} {
		lost(errors.New(reason), time.Second)
	}
	if told := strings.Count(out.String(), "lost the connection to the store"); told != 3 {
		t.Errorf("told %d times, want 3:\n%s", told, &out)
	}
}

// TestAStateDirectoryIsForOneHost, from when it is opened until it has stopped.
func TestAStateDirectoryIsForOneHost(t *testing.T) {
	config := Config{Nodes: []string{"127.0.0.1:1"}, Name: "s3-1", State: t.TempDir(), Plain: true}
	first, err := Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), config); !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), config.State) {
		t.Errorf("a second host: %v, want %v with the directory", err, ErrInUse)
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := first.Run(stopped); err != nil {
		t.Error(err)
	}
	config.Token, config.Plain = "none", false
	if _, err := Open(t.Context(), config); err == nil || errors.Is(err, ErrInUse) {
		t.Errorf("with a wrong token: %v", err)
	}
	config.Plain = true
	last, err := Open(t.Context(), config)
	if err != nil {
		t.Fatalf("after one that has stopped and one that could not start: %v", err)
	}
	if err := last.Run(stopped); err != nil {
		t.Error(err)
	}
}
