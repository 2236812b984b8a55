package api

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam/wire/backup"
	"github.com/doorward/doorward/internal/seal"
)

func (m *memory) backupKeys() backup.Keys { return backup.Keys{Ring: m.ring, Cluster: "test"} }

func (m *memory) VerifyBackupItem(records, mac []byte) error {
	return m.backupKeys().VerifyItem(records, mac)
}

func (w *world) withMAC(from v1.BackupRecords) v1.BackupRecords {
	from.MAC = w.store.backupKeys().SignItem(from.Records).MAC
	return from
}

func TestRestoreAcceptsOnlyAuthenticatedRecords(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	unsigned := w.backup("user/alice")
	unsigned.DryRun = true
	ofLostKey := w.withMAC(unsigned)
	former := w.encryptWith(seal.NewRoot())
	ofFormerKey := w.withMAC(unsigned)
	w.encryptWith(seal.NewRoot(), former)
	signed := w.withMAC(unsigned)
	records := readRecords(t, signed)
	records[0].Was.User.ID = "AIDAOFANOTHERUSER"
	forged := withRecords(t, signed, records)
	allowed := func(from v1.BackupRecords) v1.BackupRecords { from.AllowUnauthenticated = true; return from }

	const restores, permission = "doorward:RestoreSnapshot iam:*", "doorward:RestoreUnauthenticatedSnapshot"
	clerk, trusted := w.user("clerk", allow(restores, "*")), w.user("trusted", allow(restores+" "+permission, "*"))
	onlyPermission := w.user("other", allow("iam:* "+permission, "*"))
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	w.forget()
	for name, c := range map[string]struct {
		by      credentials
		from    v1.BackupRecords
		status  int
		message string
	}{
		"a valid MAC":                          {clerk, signed, 200, ""},
		"the MAC of a former key":              {clerk, ofFormerKey, 200, ""},
		"no MAC":                               {clerk, unsigned, 403, permission},
		"no MAC, with the flag":                {clerk, allowed(unsigned), 403, permission},
		"no MAC, with the permission":          {trusted, unsigned, 200, ""},
		"no MAC, with only that permission":    {onlyPermission, unsigned, 403, "doorward:RestoreSnapshot"},
		"a wrong MAC":                          {clerk, forged, 400, "MAC of the records is wrong"},
		"a wrong MAC, by root with the flag":   {w.root, allowed(forged), 400, "MAC of the records is wrong"},
		"a lost key, with the permission":      {trusted, ofLostKey, 400, "previous_encryption_key"},
		"a lost key, with the flag":            {clerk, allowed(ofLostKey), 403, permission},
		"a lost key, with flag and permission": {trusted, allowed(ofLostKey), 200, ""},
	} {
		if a := w.restoreAsIs(c.by, c.from); a.status != c.status || !strings.Contains(a.body, c.message) {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}
