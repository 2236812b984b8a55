package server

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/service"
)

// Check returns an error if a node could not start on this host because a file in its settings is missing or unusable.
// It is safe to call while the node is running.
func Check(settings *config.Server, log *slog.Logger) error {
	c, err := clusterConfig(settings, "", log)
	if err != nil {
		return err
	}
	if err := service.WritableDirectory(settings.Data); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	// Systemd passes credentials only to the service, not to a shell.
	if settings.EncryptionKey.Credential+settings.PreviousEncryptionKey.Credential == "" || os.Getenv("CREDENTIALS_DIRECTORY") != "" {
		if err := cluster.CheckKeys(c); err != nil {
			return err
		}
	}
	if err := CheckCertificate(settings.TLS); err != nil {
		return err
	}
	people := &directories{settings: settings.LDAP}
	return people.readAgain(people.modified())
}
