package setup

import (
	"context"
	"errors"
	"fmt"
)

// checkBackup runs the nightly job, and reads its file back with the passphrase.
func (r *run) checkBackup(ctx context.Context) error {
	if systemctl(ctx, "is-enabled", backupTimer) != nil {
		r.result.Skipped = append(r.result.Skipped, "No backup was made, because "+backupTimer+" is disabled.")
		return nil
	}
	if r.options.Restore != "" { // the oldest backup may be the only good one
		if err := (file{path: backupRunFile, content: []byte("KEEP=0\n")}).write(); err != nil {
			return err
		}
	}
	if err := systemctl(ctx, "restart", backupUnit); err != nil { // start would wait for the retry of a failed job
		return describeFailure(ctx, backupUnit, errors.New("the backup failed"))
	}
	if err := executeAs(ctx, backupOwner, "", "backup", "inspect", backupDir, "--passphrase-file", passphraseFile); err != nil {
		return fmt.Errorf("the backup cannot be read: %w", err)
	}
	r.result.Backups = backupDir
	return nil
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
