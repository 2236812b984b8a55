package sidecar

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/sidecar/internal/memstore"
)

func TestAnUnreadableFileThatCannotBeRebuiltStopsTheStart(t *testing.T) {
	for _, file := range []string{"refused", gatewaysFile} {
		c := DefaultConfig()
		c.State = t.TempDir()
		c.Refused = &KeepConfig{Path: filepath.Join(c.State, "refused")}
		if _, err := New(c, memstore.New()); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(c.State, file)
		if err := os.Symlink(file, path); err != nil {
			t.Fatal(err)
		}
		if _, err := New(c, memstore.New()); !strings.Contains(fmt.Sprint(err), path) || !strings.Contains(fmt.Sprint(err), "check the disk") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
