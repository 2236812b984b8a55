package usage

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
)

// rolledUpFile names the day up to which the files are rolled up, so that neither a save nor a restart reads them again. Without
// it, they are all read once.
const rolledUpFile = "rolled-up"

// applyRetention rolls up the days older than hourlyRetentionDays and deletes the files older than dailyRetentionDays. A file that
// cannot be read is reported once, and keeps its hours.
func (t *Table) applyRetention(now iam.Time) (failed error) {
	if !t.Guard.AllowsDeletion() {
		return nil
	}
	files, err := os.ReadDir(t.dir)
	if err != nil {
		return err
	}
	marker := filepath.Join(t.dir, rolledUpFile)
	text, _ := os.ReadFile(marker)
	done, _ := parseDay(string(text))
	due := now.Day() - hourlyRetentionDays - 1
	for _, f := range files {
		switch d, isDay := parseDay(f.Name()); {
		case !isDay:
		case isExpired(d, now):
			failed = errors.Join(failed, os.Remove(t.file(d)))
		case done < d && d <= due:
			known, err := t.read(d, "")
			failed = errors.Join(failed, err)
			if err != nil {
				continue
			}
			if err := t.rollUp(d, known); err != nil {
				return errors.Join(failed, err)
			}
			t.ensureIndex(d)
		}
	}
	if done == due {
		return failed
	}
	return errors.Join(failed, durable.Write(marker, []byte(filepath.Base(t.file(due)))))
}

func parseDay(name string) (_ iam.Day, ok bool) {
	at, err := time.Parse(time.DateOnly, name)
	if err != nil {
		return 0, false
	}
	return iam.At(at).Day(), true
}

// rollUp replaces a day's hourly rows with daily rows. It is idempotent.
func (t *Table) rollUp(d iam.Day, known accounts) error {
	whole := accounts{}
	for _, one := range known.list("") {
		one.Hour -= one.Hour % 24
		whole.add(&one)
	}
	if maps.EqualFunc(known, whole, maps.Equal[rows, rows]) {
		return nil
	}
	return t.write(d, whole.list(""))
}
