package sidecar

import (
	"bytes"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/sidecar/server"
)

// TestTheSidecarsOwnUserMayAlwaysConnect, as which the package's gateway runs; who may not is logged
// with the setting to change.
func TestTheSidecarsOwnUserMayAlwaysConnect(t *testing.T) {
	var log bytes.Buffer
	settings := config.DefaultSidecar()
	settings.Users = []string{"nobody"}
	got, err := readAccess(&settings, Process{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	if users := got.frames.Users; len(users) != 2 || !slices.Contains(users, os.Getuid()) {
		t.Errorf("the socket is open to %v", users)
	}
	got.frames.Refused(server.Peer{UID: 0})
	for _, want := range []string{"user=root", "socket=" + settings.Socket, "setting=users"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log says %q, want %s", log.String(), want)
		}
	}
}
