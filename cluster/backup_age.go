package cluster

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// backups tracks when the cluster was last backed up. Nodes exchange the times in health checks, so every node
// learns them soon and retains them even if the node that served the backup is gone.
//
// A backup counts once the client has confirmed that its file is complete. Without a confirmation, it
// counts once it has been sent in full, and the status reports it as unconfirmed.
type backups struct {
	dir string
	now func() time.Time
	log *slog.Logger

	mu   sync.Mutex
	last backupTimes
}

type backupTimes struct {
	taken, confirmedAt iam.Time // zero if there was none; confirmedAt is never after taken
}

// The files that store the times.
const (
	takenFile     = "last-backup"
	confirmedFile = "last-whole-backup"
)

func newBackups(cfg Config) (b *backups, err error) {
	b = &backups{dir: cfg.Dir, now: cfg.Now, log: cfg.Logger}
	if b.last.taken, err = b.read(takenFile); err != nil {
		return nil, err
	}
	b.last.confirmedAt, err = b.read(confirmedFile)
	return b, err
}

func (b *backups) read(file string) (iam.Time, error) {
	text, err := os.ReadFile(filepath.Join(b.dir, file))
	if platform.IsFileFailure(err) {
		return 0, err
	}
	at, err := time.Parse(time.RFC3339, string(text))
	if err != nil { // a missing file means that no backup was taken
		return 0, nil
	}
	return iam.At(at), nil
}

func (b *backups) get() backupTimes {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last
}

// mergeTimes records backup times that are newer than the known ones. It ignores times far in the future: a wrong
// clock would otherwise hide that backups have stopped.
func (b *backups) mergeTimes(told backupTimes) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if most := iam.At(b.now().Add(maxClockSkew)); told.taken > most || told.confirmedAt > most {
		return
	}
	b.last.confirmedAt = b.saveIfNewer(confirmedFile, b.last.confirmedAt, told.confirmedAt)
	b.last.taken = b.saveIfNewer(takenFile, b.last.taken, max(told.taken, told.confirmedAt))
}

func (b *backups) saveIfNewer(file string, was, is iam.Time) iam.Time {
	if is <= was {
		return was
	}
	if err := durable.Write(filepath.Join(b.dir, file), []byte(is.Go().UTC().Format(time.RFC3339))); err != nil {
		b.log.Warn("cannot save the time of the backup", "error", err)
	}
	return is
}

// NoteBackup records that a backup was taken now. If whole is true, its file was verified to be complete.
func (n *store) NoteBackup(whole bool) {
	told := backupTimes{taken: iam.At(n.cfg.Now().Truncate(time.Second))}
	if whole {
		told.confirmedAt = told.taken
	}
	n.backups.mergeTimes(told)
}
