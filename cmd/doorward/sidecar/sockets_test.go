package sidecar

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/cmd/doorward/config"
)

func TestASocketThatCannotBeOpenedIsNamedByItsSetting(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for setting, s := range map[string]config.Sidecar{
		"socket":           {Socket: file + "/folder/s"},
		"versitygw_socket": {Gateway: file + "/folder/s"},
	} {
		_, err := takeSockets(&s, nil, Process{Log: slog.New(slog.DiscardHandler)})
		if err == nil || !strings.HasPrefix(err.Error(), "setting "+setting+": ") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func TestADeniedSocketIsNoFaultOfTheDataDirectory(t *testing.T) {
	err := describeSocketError("versitygw_socket", &fs.PathError{Op: "mkdir", Path: "/run/doorward", Err: syscall.EACCES})
	if errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "/run/doorward: permission denied; choose a path") {
		t.Errorf("got %v, want a remedy, and no error for which the command suggests chown", err)
	}
}
