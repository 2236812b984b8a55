package setup

import (
	"context"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/doorward/doorward/internal/platform"
)

// adoptKeptFiles gives the copies that root has put back to the system users, whose IDs differ from host to host.
func (r *run) adoptKeptFiles(ctx context.Context) error {
	if err := r.adoptSettings(); err != nil {
		return err
	}
	owners := map[string]string{backupDir: backupOwner, r.server.Data: serviceOwner}
	if r.hasBuiltin() && !isOwnedBy(bucketsDir, objectsOwner) { // there may be millions of files
		owners[objectsDir] = objectsOwner
	}
	for name, owner := range owners {
		if _, err := os.Lstat(name); err != nil {
			continue
		}
		if err := execute(ctx, "", "chown", "--recursive", "--no-dereference", owner+":", name); err != nil {
			return err
		}
	}
	if !r.isRebuilt {
		return nil
	}
	return systemctl(ctx, "enable", "--now", backupTimer)
}

func isOwnedBy(name, owner string) bool {
	info, err := os.Stat(name)
	if err != nil {
		return false
	}
	present, _ := platform.OwnerOf(info)
	uid, _, err := lookupOwner(owner)
	return err == nil && present.UID == uid
}

// access is the owner, group and permissions of a file.
type access struct {
	owner, group string
	mode         fs.FileMode
}

// adoptSettings repairs the access to the settings directory, because a copy may have any owner and mode.
func (p *plan) adoptSettings() error {
	root, err := os.OpenRoot(settingsDir)
	if err != nil {
		return err
	}
	defer root.Close()
	_, serviceGroup, err := lookupOwner(serviceOwner)
	if err != nil {
		return err
	}
	return fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Type() == fs.ModeSymlink {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		present := access{"root", "root", info.Mode()}
		if isOwnedBy(settingsDir+name, serviceOwner) {
			present.owner = serviceOwner
		}
		if ids, _ := platform.OwnerOf(info); ids.GID == serviceGroup {
			present.group = serviceOwner
		}
		return p.chooseAccess(path.Join(settingsDir, name), present).apply(root, name)
	})
}

// chooseAccess makes secrets private, and lets the services read what they need. It opens no file to other users.
func (p *plan) chooseAccess(name string, present access) access {
	isNeeded := slices.ContainsFunc(append(p.listNamedPaths(), serverFile, gatewayFile), func(named string) bool {
		return strings.HasPrefix(named+"/", name+"/") || path.Dir(name) == path.Clean(named)
	})
	mode := present.mode.Perm() &^ 0o022
	switch {
	case name+"/" == settingsDir:
		return access{"root", "root", 0o755}
	case name == backupKeyFile, name == passphraseFile:
		return access{backupOwner, backupOwner, 0o600}
	case name == adminKeyFile, name == tokenFile, name == settingsDir+"server.env":
		return access{"root", "root", 0o600}
	case slices.Contains(p.listNamedSecrets(), name):
		return access{serviceOwner, serviceOwner, 0o600}
	case isNeeded && mode&0o004 == 0:
		return access{present.owner, serviceOwner, mode | (mode&0o500)>>3}
	case path.Ext(name) == ".key":
		mode &^= 0o007
	}
	return access{present.owner, present.group, mode}
}

func (a access) apply(root *os.Root, name string) error {
	uid, _, err := lookupOwner(a.owner)
	if err != nil {
		return err
	}
	_, gid, err := lookupOwner(a.group)
	if err != nil {
		return err
	}
	if err := root.Lchown(name, uid, gid); err != nil {
		return err
	}
	return root.Chmod(name, a.mode)
}
