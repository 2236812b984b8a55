package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/cmd/doorward/server"
	"github.com/doorward/doorward/internal/glob"
)

// checkBackup runs the nightly job, and reads its file back with the passphrase.
func (r *run) checkBackup(ctx context.Context) error {
	if systemctl(ctx, "is-enabled", backupTimer) != nil {
		r.result.Skipped = append(r.result.Skipped, "No backup was made, because "+backupTimer+" is disabled.")
		return nil
	}
	if r.options.Restore != "" || r.hasSurveyed { // the oldest backup may be the only good one
		if err := (file{path: backupRunFile, content: []byte("KEEP=0\n")}).write(); err != nil {
			return err
		}
	}
	earlier := listBackups(backupDir)
	if err := systemctl(ctx, "restart", backupUnit); err != nil { // start would wait for the retry of a failed job
		return describeFailure(ctx, backupUnit, errors.New("the backup failed"))
	}
	if err := executeAs(ctx, backupOwner, "", "backup", "inspect", findNewBackup(backupDir, earlier), "--passphrase-file", passphraseFile); err != nil {
		return fmt.Errorf("the backup cannot be read: %w", err)
	}
	r.result.Backups = backupDir
	return nil
}

func listBackups(dir string) []string {
	paths, _ := glob.In(dir, "*.age") // the inspection reports an unreadable folder
	return paths
}

// findNewBackup returns the file that was added to a folder, or else the folder. A folder is rejected if it has backups of another store.
func findNewBackup(dir string, earlier []string) string {
	for _, path := range listBackups(dir) {
		if !slices.Contains(earlier, path) {
			return path
		}
	}
	return dir
}

// checkS3 lists the buckets at this host's gateway, even if clients use a load balancer.
func (r *run) checkS3(ctx context.Context) error {
	key, _, err := r.findValidKey(ctx, r.findKeys(ctx)...)
	if errors.Is(err, errNoAdministrator) {
		r.result.Skipped = append(r.result.Skipped, "No S3 request was sent, because "+err.Error()+", and run the command again.")
		return nil
	}
	if err != nil {
		return err
	}
	url := r.formatURL(r.gateway.Listen, r.gateway.TLS.Certificate != "")
	gateway, err := r.newClient(url, key)
	if err != nil {
		return err
	}
	if err := retryWhileUnavailable(ctx, func() error { return gateway.CheckS3(ctx, url, r.gateway.Region) }); err != nil {
		return describeFailure(ctx, gatewayUnit, fmt.Errorf("ListBuckets at %s with the access key %s: %w", url, key, err))
	}
	r.result.KeyFile = findKeyFile(key.Source)
	return nil
}

// findKeyFile returns the source of a key if client.sh loads that file, and otherwise "".
func findKeyFile(source string) string {
	if source == adminKeyFile || source == rootKeyFile {
		return source
	}
	return ""
}

// compareSettings names the site-wide settings that this host lacks. It copies none, because they may name secret files.
func (r *run) compareSettings(ctx context.Context) error {
	if r.hasNode() {
		differences, err := server.CompareNodeSettings(ctx, &r.server)
		r.result.addDifferences(serverFile, nodeUnit, differences, err)
	}
	if r.hasGateway() {
		differences, err := server.CompareGatewaySettings(ctx, &r.gateway)
		r.result.addDifferences(gatewayFile, gatewayUnit, differences, err)
	}
	return nil
}

func (r *Result) addDifferences(path, unit string, differences []string, err error) {
	switch {
	case err != nil:
		r.Skipped = append(r.Skipped, fmt.Sprintf("The site-wide settings in %s were not compared, so check `doorward status`: %v", path, err))
	case len(differences) > 0:
		r.Advice = append(r.Advice, fmt.Sprintf("Site-wide settings must be the same on all hosts. Set them in %s, and restart %s:\n\n  %s",
			path, unit, strings.Join(differences, "\n  ")))
	}
}
