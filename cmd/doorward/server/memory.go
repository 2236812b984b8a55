package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/internal/durable"
)

// storeFile records the store that this host's node belongs to. It is in systemd's second state directory, so it
// survives if the data is on a separate disk that is not mounted.
const storeFile = "store"

// storeFilePath returns the path of that file, or "" if there is no such directory.
func storeFilePath(getenv func(string) string) string {
	_, second, _ := strings.Cut(getenv("STATE_DIRECTORY"), ":")
	if second == "" {
		return ""
	}
	return filepath.Join(second, storeFile)
}

// recordStore records the store that a node belongs to.
func recordStore(path, cluster string) error {
	if path == "" || cluster == "" {
		return nil
	}
	if was, err := os.ReadFile(path); err == nil && strings.TrimSpace(string(was)) == cluster {
		return nil
	}
	return durable.Write(path, []byte(cluster+"\n"))
}

// checkNoPreviousStore prevents the creation of a store on a host that previously ran a node, whose disk may be
// missing.
func checkNoPreviousStore(path, data string) error {
	if path == "" {
		return nil
	}
	was, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, fmt.Errorf("init: %s is empty, but this host previously ran a node of store %s: mount its disk, or restore a backup; for a new store remove %s",
		data, strings.TrimSpace(string(was)), path))
}
