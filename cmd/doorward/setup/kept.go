package setup

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/platform"
)

// listKeptFiles returns everything that a restore of this host needs.
func (p *plan) listKeptFiles(files *tree) []KeptFile {
	const objects = "the objects, which no backup contains"
	kept := []KeptFile{
		{path.Clean(settingsDir), "secret: the settings, keys and passphrases"},
		{p.server.EncryptionKey.File, "secret: decrypts the store and its backups"},
		{p.server.Init, "secret: the root user's access key; delete it from this host afterwards"},
		{backupDir, "the nightly backups of the store"},
		{objectsDir, objects},
		{p.Shared, objects},
		{p.Added.Shared, objects},
	}
	return slices.DeleteFunc(slices.Compact(kept), func(f KeptFile) bool { return f.Path == "" || !files.exists(f.Path) })
}

// listNamedPaths returns the files and directories that the settings of the node and of the gateway name.
func (p *plan) listNamedPaths() (paths []string) {
	for _, s := range config.Settings {
		paths = append(paths, s.Value(&p.server))
	}
	for _, s := range config.GatewaySettings {
		paths = append(paths, s.Value(&p.gateway))
	}
	servers, _ := p.gateway.Backends() // the gateway reports an error when it starts
	for _, s := range servers {
		paths = append(paths, s.BackendKey, s.ProbePath())
	}
	return slices.DeleteFunc(paths, func(value string) bool { return !path.IsAbs(value) })
}

// adoptKeptFiles gives the copies that root has put back to the system users, whose IDs differ from host to host.
func (r *run) adoptKeptFiles(ctx context.Context) error {
	owners := map[string]string{backupKeyFile: backupOwner, passphraseFile: backupOwner, backupDir: backupOwner, r.server.Data: serviceOwner}
	for _, name := range r.listNamedPaths() {
		if info, err := os.Stat(name); err == nil && info.Mode()&0o004 == 0 && strings.HasPrefix(name, settingsDir) {
			owners[name] = serviceOwner
		}
	}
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
