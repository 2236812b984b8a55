//go:build unix

package dev

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/fileserver/private"
)

func TestAFailedStartOfTheFileServerReportsOnlyItsCause(t *testing.T) {
	dir := t.TempDir()
	marker := filepath.Join(dir, "backend", private.MarkerName)
	if err := errors.Join(os.Mkdir(filepath.Dir(marker), 0o700), os.WriteFile(marker, []byte(dir+"/s3\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	const free = "127.0.0.1:0"
	err := Run(t.Context(), Config{S3: true, Dir: dir, Listen: free, HTTP: free, Gateway: free, Log: slog.New(slog.DiscardHandler), Out: io.Discard, Err: io.Discard})
	if !errors.Is(err, private.ErrMissingDisk) || errors.Is(err, context.Canceled) {
		t.Errorf("the start returns %v", err)
	}
}
