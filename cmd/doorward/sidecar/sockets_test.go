package sidecar

import (
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/service"
)

func TestASocketThatCannotBeOpenedIsNamedByItsSetting(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := takeSockets(&config.Sidecar{Socket: file + "/folder/s"}, nil, Process{Log: slog.New(slog.DiscardHandler)})
	if err == nil || !strings.HasPrefix(err.Error(), "setting socket: ") || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v", err)
	}
}

func TestAnInheritedSocketThatIsNotServedRejectsConnections(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	held := service.Inherited{"versitygw": {Listener: listener}}
	if _, err := takeSockets(&config.Sidecar{}, held, Process{Log: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("unix", path); err == nil {
		conn.Close()
		t.Error("a client connects, and would wait forever")
	}
}

func TestADeniedSocketIsNoFaultOfTheDataDirectory(t *testing.T) {
	err := describeSocketError("socket", &fs.PathError{Op: "mkdir", Path: "/run/doorward", Err: syscall.EACCES})
	if errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "/run/doorward: permission denied; choose a path") {
		t.Errorf("got %v, want a remedy, and no error for which the command suggests chown", err)
	}
}
