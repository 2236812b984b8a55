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

// storeFile says in the second of systemd's state directories, which is on another disk than the
// data if that has one of its own, which store this host has had a node of.
const storeFile = "store"

// memory returns the path of that file, empty if there is no such directory.
func memory(getenv func(string) string) string {
	_, second, _ := strings.Cut(getenv("STATE_DIRECTORY"), ":")
	if second == "" {
		return ""
	}
	return filepath.Join(second, storeFile)
}

// remember notes the store that a node belongs to.
func remember(path, cluster string) error {
	if path == "" || cluster == "" {
		return nil
	}
	if was, err := os.ReadFile(path); err == nil && strings.TrimSpace(string(was)) == cluster {
		return nil
	}
	return durable.Write(path, []byte(cluster+"\n"))
}

// mayBegin refuses to begin a store on a host that had a node of one: its disk may be missing.
func mayBegin(path, data string) error {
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
