package sidecar

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/service"
)

// Check says why a sidecar could not start here with settings that are valid by themselves:
// because a user, a group or a file that they name is not there or cannot be used.
func Check(s *config.Sidecar, p Process) error {
	if _, err := readAccess(s, p); err != nil {
		return err
	}
	if err := CheckFollower(s, p); err != nil {
		return err
	}
	// The sockets only for a reload: otherwise a sidecar that runs has them, or systemd.
	if own := service.Offered(p.Getenv); own != nil {
		if err := tryDoors(s, own, p); err != nil {
			return err
		}
	}
	if s.DecisionLog == "" || s.DecisionLog == "-" {
		return nil
	}
	if err := service.WritableFile(s.DecisionLog); err != nil {
		return fmt.Errorf("decision_log: %w", err)
	}
	return nil
}

// CheckFollower is the part of [Check] that also applies to a gateway that replicates the store. Such a gateway has none of a
// sidecar's sockets.
func CheckFollower(s *config.Sidecar, p Process) error {
	if err := checkCertificate(s); err != nil {
		return fmt.Errorf("certificate: %w", err)
	}
	if err := service.WritableDirectory(s.State); err != nil {
		return fmt.Errorf("state: %w", err)
	}
	if s.SnapshotKey.File == filepath.Join(s.State, "snapshot.key") {
		seal.RepairMode(s.SnapshotKey.File)
	}
	// Systemd passes credentials to the service alone, not to a shell, nor does each version to ExecReload=.
	if service.Offered(p.Getenv) != nil || s.SnapshotKey.Credential == "" || p.Getenv("CREDENTIALS_DIRECTORY") != "" {
		if err := checkSnapshotKey(s.SnapshotKey); err != nil {
			return fmt.Errorf("snapshot_key: %w", err)
		}
	}
	return nil
}

// checkCertificate reads the files. Those in the state directory come with a token at the first start.
func checkCertificate(s *config.Sidecar) error {
	files := pki.FilesIn(s.State)
	switch {
	case s.Plain:
		return nil
	case s.Certificate != "":
		files = &pki.Files{Certificate: s.Certificate, Key: s.Key, Authority: s.Authority}
	}
	err := files.Check()
	if s.Certificate == "" && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// checkSnapshotKey reads the key. A file that is missing is made.
func checkSnapshotKey(key config.SnapshotKey) error {
	if key.None {
		return nil
	}
	if _, err := os.Stat(key.File); key.File != "" && errors.Is(err, fs.ErrNotExist) {
		return service.WritableDirectory(filepath.Dir(key.File))
	}
	_, err := seal.LoadRoot(seal.Source{File: key.File, Credential: key.Credential}, "")
	if err != nil && key.File != "" {
		return fmt.Errorf("%w; if the file is damaged, move it away: the next start creates a new key", err)
	}
	return err
}
