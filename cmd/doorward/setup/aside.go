package setup

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/internal/durable"
)

// newAsideName returns a name like that of the data which a takeover moves aside, so that erasure requests reach it too.
func newAsideName() string {
	return changes.AsidePrefix + time.Now().UTC().Format("20060102-150405.000")
}

// moveAside moves the entries of a directory, which may be a mount point, into a new folder in it, and returns that folder
// or "". The paths in kept stay. After an interruption, it continues with the same folder.
func moveAside(dir string, kept ...string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	draft := filepath.Join(dir, recovery.IncompleteAside)
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(dir, entry.Name())
		isKept := slices.ContainsFunc(kept, func(k string) bool { return strings.HasPrefix(k+"/", path+"/") })
		if isKept || name == "lost+found" || strings.HasPrefix(name, changes.AsidePrefix) && entry.IsDir() {
			continue
		}
		if err := moveInto(dir, name, filepath.Base(draft)); err != nil {
			return "", err
		}
	}
	if _, err := os.Lstat(draft); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	aside := filepath.Join(dir, newAsideName())
	return aside, durable.Rename(draft, aside)
}

// moveInto follows no link out of dir, which belongs to a service.
func moveInto(dir, name, folder string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	return root.Rename(name, filepath.Join(folder, name))
}

// moveStoreAside also resets the gateway, which may have joined another store, or this store after the backup.
func (r *run) moveStoreAside() (err error) {
	if err := r.installEncryptionKey(); err != nil {
		return err
	}
	kept := append(r.listNamedPaths(), r.options.Restore, r.options.EncryptionKeyFile)
	if r.result.FormerStore, err = moveAside(r.server.Data, kept...); err != nil {
		return err
	}
	if err := r.recordGatewayToken(); err != nil {
		return err
	}
	r.hasGatewayJoined = r.gateway.Certificate != ""
	_, err = moveAside(r.gateway.State, kept...)
	return err
}

// installEncryptionKey renames a different key, which the former store needs.
func (r *run) installEncryptionKey() error {
	if r.options.EncryptionKeyFile == "" {
		return nil
	}
	files, path := tree{root: os.DirFS("/")}, r.server.EncryptionKey.File
	given, present := files.readInput("--encryption-key-file", r.options.EncryptionKeyFile), files.read(path)
	if files.err != nil || bytes.Equal(given, present) {
		return files.err
	}
	if present != nil {
		if err := durable.Rename(path, path+"."+newAsideName()); err != nil {
			return err
		}
	}
	return file{path: path, content: given, owner: serviceOwner}.write()
}

// retireRootKey renames a root.json that the restored store rejects. It would otherwise be listed, and replace the kept copy.
func (r *run) retireRootKey(ctx context.Context) error {
	key, err := readKeyFile(r.server.Init)
	if err != nil {
		return nil // it is kept off the host
	}
	if _, _, err := r.findValidKey(ctx, key); !errors.Is(err, errNoAdministrator) {
		return err
	}
	return durable.Rename(r.server.Init, r.server.Init+"."+newAsideName())
}
