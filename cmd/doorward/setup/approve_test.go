package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/store"
)

// saveNewStore returns the settings and a backup of a new store that has no peer port.
func saveNewStore(t *testing.T) (config.Server, []byte) {
	settings := newHost(t).plan(t, builtin).server
	settings.Data = t.TempDir()
	settings.Peer.Listen = ""
	settings.EncryptionKey.File = filepath.Join(t.TempDir(), "key")
	if _, err := server.MakeRootKey(settings.EncryptionKey.File); err != nil {
		t.Fatal(err)
	}
	node, err := server.Open(&settings, "", slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer service.Start("node", node.Run).Stop()
	if _, err := node.Init(t.Context(), store.Bootstrap(time.Now())); err != nil {
		t.Fatal(err)
	}
	var backup bytes.Buffer
	if err := node.WriteSnapshot(t.Context(), &backup, false); err != nil {
		t.Fatal(err)
	}
	return settings, backup.Bytes()
}

func removeMAC(t *testing.T, backup []byte) []byte {
	s, err := wire.ReadSnapshot(bytes.NewReader(backup), cluster.SideBySide)
	if err != nil {
		t.Fatal(err)
	}
	var forged bytes.Buffer
	if err := wire.WriteBackup(&forged, s.Header, s.View, len(s.Requests), slices.Values(s.Requests), nil, s.Attachment, s.Records...); err != nil {
		t.Fatal(err)
	}
	return forged.Bytes()
}

func TestOnlyAVerifiedAndConfirmedRestoreIsApproved(t *testing.T) {
	settings, backup := saveNewStore(t)
	other, otherBackup := saveNewStore(t)
	for name, row := range map[string]struct {
		backup   []byte
		readErr  error
		options  Options
		hasStore bool
		want     string
	}{
		"a new host":           {backup: backup, want: "<nil>"},
		"an unreadable file":   {readErr: errors.New("wrong passphrase"), want: "wrong passphrase\nName the file"},
		"a truncated backup":   {backup: backup[:len(backup)/2], want: "cluster: backup"},
		"another store":        {backup: otherBackup, want: "encryption key is not"},
		"another key":          {backup: backup, options: Options{EncryptionKeyFile: other.EncryptionKey.File}, want: "encryption key is not"},
		"no MAC":               {backup: removeMAC(t, backup), want: "no MAC"},
		"a store":              {backup: backup, hasStore: true, want: "--replace-store"},
		"a store and the flag": {backup: backup, hasStore: true, options: Options{ReplaceStore: true}, want: "<nil>"},
	} {
		row.options.Restore = backupDir
		r := &run{plan: &plan{server: settings, replacesStore: row.hasStore}, options: &row.options}
		r.Err = io.Discard
		r.ReadBackup = func(string, string) ([]byte, error) { return row.backup, row.readErr }
		if err := r.approvePlan(); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %q", name, err, row.want)
		}
	}
}
