package cluster

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
)

// backups is when the last backups of the store were taken, as far as this node knows. Nodes tell it whenever they ask one another
// how they are, so that each knows it soon, also when the node has gone that the backup came from.
//
// A backup counts when the client that took it has confirmed that its file is whole. Clients of earlier versions cannot: theirs
// counts when all of it was sent, as it did for them, and the status says that nobody has confirmed it.
type backups struct {
	dir string
	now func() time.Time
	log *slog.Logger

	mu   sync.Mutex
	last backupTimes
}

type backupTimes struct {
	taken, whole iam.Time // zero: none was; whole is never after taken
}

// The files with the times. Earlier versions know the first alone.
const (
	takenFile = "last-backup"
	wholeFile = "last-whole-backup"
)

func newBackups(cfg Config) *backups {
	b := &backups{dir: cfg.Dir, now: cfg.Now, log: cfg.Logger}
	b.last = backupTimes{b.read(takenFile), b.read(wholeFile)}
	return b
}

func (b *backups) read(file string) iam.Time {
	text, _ := os.ReadFile(filepath.Join(b.dir, file)) // none: no backup was taken
	at, err := time.Parse(time.RFC3339, string(text))
	if err != nil {
		return 0
	}
	return iam.At(at)
}

func (b *backups) get() backupTimes {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last
}

// learn notes backups that are newer than those which are known. What a clock says that is far ahead would hide that there are no
// backups any more.
func (b *backups) learn(told backupTimes) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if most := iam.At(b.now().Add(maxClock)); told.taken > most || told.whole > most {
		return
	}
	b.last.whole = b.keep(wholeFile, b.last.whole, told.whole)
	b.last.taken = b.keep(takenFile, b.last.taken, max(told.taken, told.whole))
}

func (b *backups) keep(file string, was, is iam.Time) iam.Time {
	if is <= was {
		return was
	}
	if err := durable.Write(filepath.Join(b.dir, file), []byte(is.Go().UTC().Format(time.RFC3339))); err != nil {
		b.log.Warn("the time of the backup is not saved", "error", err)
	}
	return is
}

// NoteBackup notes that a backup was taken now. Whole says that its file was read through.
func (n *store) NoteBackup(whole bool) {
	told := backupTimes{taken: iam.At(n.cfg.Now().Truncate(time.Second))}
	if whole {
		told.whole = told.taken
	}
	n.backups.learn(told)
}

// unconfirmed says that the last backup may not be whole; empty: it is, or there is none.
func (b *backups) unconfirmed() string {
	if last := b.get(); last.taken > last.whole {
		return "nobody has confirmed that the file of the last backup is whole: upgrade the command that makes backups, and all nodes (doorward cluster snapshot save)"
	}
	return ""
}
