package history

import (
	"errors"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/iam/wire/backup"
	"github.com/doorward/doorward/internal/seal"
)

// BackupOf returns the records of one item of a backup, such as user/alice, in the format that [Restore] accepts.
func BackupOf(s *wire.Snapshot, account iam.AccountID, name string) ([]byte, error) {
	return backup.Records(s.View, s.Header.Time, account, name)
}

// Restorable are the kinds of items that can be restored on their own.
var Restorable = backup.Kinds

// authenticateRecords verifies the MAC of the records to restore. Records that cannot be verified need a permission
// of their own, and records with a wrong MAC are always rejected.
func authenticateRecords(c *call.Call, in *v1.BackupRecords) error {
	if len(in.MAC) > 0 {
		err := c.Node.Secrets.VerifyBackupItem(in.Records, in.MAC)
		unknown, isUnknown := errors.AsType[*seal.UnknownKeyError](err)
		switch {
		case errors.Is(err, seal.ErrWrongMAC):
			return iam.Errorf(iam.ValidationError, "The MAC of the records is wrong: the backup was altered after it was saved. Restore from another backup.")
		case !isUnknown:
			return err
		case !in.AllowUnauthenticated:
			return iam.Errorf(iam.ValidationError, "The backup cannot be authenticated without the encryption key %s. Set that key as previous_encryption_key, or add --allow-unauthenticated if you trust the file.", unknown.ID)
		}
	}
	return c.Need("doorward:RestoreUnauthenticatedSnapshot", call.Target{ARN: "*"})
}
