package embed

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnEmptyFileOfTheStateIsNamedWithItsRemedy(t *testing.T) {
	for file, start := range map[string]func(*Host) error{
		"snapshot.key": func(h *Host) error { _, err := h.keep(); return err },
		"member.pem":   func(h *Host) error { return h.join(t.Context()) },
	} {
		h := &Host{config: Config{State: t.TempDir()}}
		path := filepath.Join(h.config.State, file)
		for _, empty := range []string{path, filepath.Join(h.config.State, "authority.pem")} {
			if err := os.WriteFile(empty, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := start(h); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "away") {
			t.Errorf("%s: %v", file, err)
		}
		if b, err := os.ReadFile(path); err != nil || len(b) > 0 {
			t.Errorf("%s was replaced: %v", file, err)
		}
	}
}

func TestAnUnreadableFileOfTheStateIsNotCalledDamaged(t *testing.T) {
	for file, start := range map[string]func(*Host) error{
		"unreported": func(h *Host) error { _, err := h.markUnreported(); return err },
		"member.pem": func(h *Host) error { return h.join(t.Context()) },
	} {
		h := &Host{config: Config{State: t.TempDir()}}
		path := filepath.Join(h.config.State, file)
		if err := errors.Join(os.Mkdir(path, 0o700), os.WriteFile(filepath.Join(h.config.State, "authority.pem"), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		if file == unreportedFile { // stat fails on a link to itself
			if err := errors.Join(os.Remove(path), os.Symlink(file, path)); err != nil {
				t.Fatal(err)
			}
		}
		if err := fmt.Sprint(start(h)); !strings.Contains(err, path) || !strings.Contains(err, "check the disk") || strings.Contains(err, "away") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
