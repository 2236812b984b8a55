package changes

import (
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// openExpired returns a log with one entry in each of its files, all of which have expired.
func openExpired(t *testing.T, files iam.Index) (*Log, *clock) {
	c := &clock{time.Now()}
	l := open(t, t.TempDir(), Retention{Age: day}, c)
	l.SetFileSize(1)
	put(t, l, 1, files, c.now)
	c.now = c.now.Add(2 * day)
	return l, c
}

func TestAnAppendDeletesNothingByAge(t *testing.T) {
	l, c := openExpired(t, 3)
	put(t, l, 4, 5, c.now)
	wantIndexes(t, l, 1, 5)
	must(t, l.Sync())
	wantIndexes(t, l, 4, 5)
}

func TestAWriterGetsTheLockBetweenTwoExpiredFiles(t *testing.T) {
	const files = 20
	wait.Until(t, "a writer has found only some files deleted", func() bool {
		l, _ := openExpired(t, files)
		done := make(chan error)
		go func() { done <- l.Sync() }()
		var deleted iam.Index
		wait.Until(t, "the deletion has begun", func() bool {
			deleted, _ = l.Reach()
			return deleted > 0
		})
		must(t, <-done)
		return deleted < files
	})
}
