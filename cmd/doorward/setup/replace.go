package setup

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/raft"
)

// SetStoreAside moves the store of a stopped node into a folder of its data directory, and returns that folder or "". The files that
// the settings name stay, and so do root.json and those in kept.
func SetStoreAside(settings *config.Server, kept ...string) (string, error) {
	return setStoreAside(settings, false, kept)
}

func setStoreAside(settings *config.Server, isRestore bool, kept []string) (string, error) {
	if _, err := os.Stat(filepath.Join(settings.Data, recovery.IncompleteAside)); err != nil && !raft.IsDataDirectory(settings.Data) {
		return "", nil // the directory may belong to something else
	}
	lock, lockPath, err := raft.LockDirectory(settings.Data)
	if err != nil {
		return "", fmt.Errorf("%w: stop the node first", err)
	}
	defer lock.Close()
	if isRestore { // a node must not create a new store in the emptied directory
		if err := recovery.MarkRestore(settings.Data); err != nil {
			return "", err
		}
		kept = append(kept, filepath.Join(settings.Data, recovery.Marker))
	}
	for _, s := range config.Settings {
		kept = append(kept, s.Value(settings))
	}
	kept = slices.DeleteFunc(append(kept, lockPath, filepath.Join(settings.Data, filepath.Base(rootKeyFile))), func(path string) bool { return path == "" })
	for i := range kept {
		if kept[i], err = filepath.Abs(kept[i]); err != nil {
			return "", err
		}
	}
	dir, err := filepath.Abs(settings.Data)
	if err != nil {
		return "", err
	}
	return moveAside(dir, kept...)
}

// ReplaceStore verifies a backup, sets the store of a stopped node aside, and restores the backup in its place.
func ReplaceStore(settings *config.Server, log *slog.Logger, backup io.Reader, kept ...string) (h wire.Header, aside string, err error) {
	var read bytes.Buffer
	_, running, err := server.CheckBackup(settings, io.TeeReader(backup, &read))
	if err != nil {
		return h, "", err
	}
	if len(running) > 0 {
		return h, "", fmt.Errorf("the store still responds at %s, so nothing was changed: stop all of its nodes", strings.Join(running, ", "))
	}
	if aside, err = setStoreAside(settings, true, kept); err != nil {
		return h, "", err
	}
	h, err = server.Restore(settings, log, io.MultiReader(&read, backup), false)
	return h, aside, err
}
