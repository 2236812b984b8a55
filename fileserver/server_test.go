package fileserver

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// slowBackend has an expiry that continues for a moment after the server was stopped.
type slowBackend struct {
	Backend
	isShutDown, wasUsedLater atomic.Bool
}

func (b *slowBackend) Jobs() []Job { return nil }

func (b *slowBackend) Shutdown() { b.isShutDown.Store(true) }

func (b *slowBackend) ExpireUploads(ctx context.Context, _ time.Time) {
	<-ctx.Done()
	time.Sleep(50 * time.Millisecond)
	b.wasUsedLater.Store(b.isShutDown.Load())
}

// Shutdown lets the next server open the directory.
func TestTheBackendIsShutDownAfterItsExpiry(t *testing.T) {
	dir, err := os.MkdirTemp("", "s3") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	files, errStop := new(slowBackend), errors.New("stop")
	config := Config{Address: filepath.Join(dir, "s3.sock"), AccessKey: "key", Secret: "secret", OnListen: func() error { return errStop }}
	if err := Serve(t.Context(), files, config); !errors.Is(err, errStop) {
		t.Fatal(err)
	}
	if !files.isShutDown.Load() || files.wasUsedLater.Load() {
		t.Errorf("shut down: %t, used afterwards: %t", files.isShutDown.Load(), files.wasUsedLater.Load())
	}
}
