package setup

import (
	"path"
	"slices"

	"github.com/doorward/doorward/cmd/doorward/config"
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

// listNamedSecrets returns the values of the settings that name a secret.
func (p *plan) listNamedSecrets() []string {
	secrets := slices.Concat(listWithheld(config.Settings, &p.server), listWithheld(config.GatewaySettings, &p.gateway))
	servers, _ := p.gateway.Backends() // the gateway reports an error when it starts
	for _, s := range servers {
		secrets = append(secrets, s.BackendKey)
	}
	return secrets
}

func listWithheld[C any](settings []config.Setting[C], in *C) (values []string) {
	for _, s := range settings {
		if shown, _ := config.DiscloseValue(s.Name, s.Value(in)); shown == config.Withheld {
			values = append(values, s.Value(in))
		}
	}
	return values
}
