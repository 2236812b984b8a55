package forward

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestASilentReceiverFailsWithoutRevealingItsURL(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts its connections
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	for _, url := range []string{"http://HOST/secret?secret", "https://secret@HOST/", "syslog://HOST", "syslog+tls://HOST"} {
		r := receiver(t, Config{URL: strings.Replace(url, "HOST", silent.Addr().String(), 1)})
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		var err error
		for err == nil { // syslog first fills the buffers
			err = r.Send(ctx, entriesTo(1000))
		}
		cancel()
		if failed, ok := errors.AsType[net.Error](err); !ok || !failed.Timeout() || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func TestAPipeConfirmsItsRecordsOnceItIsRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	r, sent := receiver(t, Config{URL: "file://" + path}), make(chan error)
	go func() { sent <- r.Send(t.Context(), entriesTo(1000)) }()
	text, err := os.ReadFile(path)
	if err := errors.Join(err, <-sent); err != nil || strings.Count(string(text), "\n") != 1000 {
		t.Errorf("%v, after %d bytes", err, len(text))
	}
}
