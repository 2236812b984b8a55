//go:build unix

package gateway

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/cmd/doorward/config"
)

func TestAGatewayServesOnlyAfterItHasReadItsSavedState(t *testing.T) {
	state := t.TempDir()
	snapshot := filepath.Join(state, "snapshot")
	if err := syscall.Mkfifo(snapshot, 0o600); err != nil { // opening it blocks, as on a slow disk
		t.Fatal(err)
	}
	var isReadable atomic.Bool
	time.AfterFunc(3*time.Second, func() {
		isReadable.Store(true)
		if f, err := os.OpenFile(snapshot, os.O_WRONLY, 0); err == nil {
			_ = f.Close()
		}
	})
	serving(t, func(string) {
		if !isReadable.Load() {
			t.Error("the gateway serves before it has read its saved state")
		}
	}, func(s *config.Gateway) {
		s.Socket, s.Nodes, s.Plain, s.State = "", []string{"127.0.0.1:1"}, true, state
	})
}
