package server

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/wait"
)

// TestANodeThatReachesNobodySaysWhom, and does not advise to begin a second store.
func TestANodeThatReachesNobodySaysWhom(t *testing.T) {
	free, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	s := config.Default()
	s.Data, s.Listen, s.Join = filepath.Join(dir, "data"), free[0], free[1:]
	s.EncryptionKey.File = filepath.Join(dir, "encryption.key")
	s.Peer = config.Peer{Listen: "127.0.0.1:0", Plain: true}
	if _, err := seal.CreateRootFile(s.EncryptionKey.File); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- Run(ctx, &s, "test", slog.New(slog.DiscardHandler), func() (string, error) { return "", nil })
	}()
	wait.Until(t, "the node names the address that it tries to join", func() bool {
		if len(ended) > 0 {
			t.Fatalf("the node ended: %v", <-ended)
		}
		answer, err := http.Get("http://" + s.Listen + "/readyz")
		if err != nil {
			return false // it does not listen yet
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil || answer.StatusCode == http.StatusOK || strings.Contains(string(text), "doorward init") {
			t.Fatalf("the node says %s %q, %v", answer.Status, text, err)
		}
		return strings.Contains(string(text), "no node has admitted it at "+s.Join[0])
	})
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
