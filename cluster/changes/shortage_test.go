package changes

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/subprocess"
)

func TestALackOfDescriptorsNeitherMarksNorClearsDamage(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	for name, use := range map[string]func(*Log) error{
		"a read":       func(l *Log) error { return lastError(l.Backward(100)) },
		"a rewrite":    func(l *Log) error { return l.Rewrite(shorten) },
		"a truncation": func(l *Log) error { return l.TruncateAfter(8) },
		"a copy":       func(l *Log) error { return l.keepCopy(0) },
		"the manifest": (*Log).applyManifest,
	} {
		t.Run(name, func(t *testing.T) {
			c := &clock{time.Now()}
			l := threeFiles(t, c)
			damageFile(t, l.segmentPath(3), harms["a flipped bit"])
			_, _ = l.read(3)
			c.now = c.now.Add(time.Minute)
			subprocess.WithoutDescriptors(t, func() {
				if err := use(l); !errors.Is(err, syscall.EMFILE) {
					t.Errorf("the error is %v", err)
				}
				must(t, l.scrub())
			})
			if damage := l.Damage(); len(damage) != 1 || damage[0].After != 3 {
				t.Fatalf("the damage is %+v, want only the second file", damage)
			}
			repairFrom(t, l, threeFiles(t, c))
			wantIndexes(t, l, 1, 9)
		})
	}
}

func TestALackOfDescriptorsMakesNoFileRemovable(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	l := open(t, t.TempDir(), Retention{Size: 10 << 10}, &clock{time.Now()})
	l.SetFileSize(1)
	putFor(t, l, "111111111111", 100)
	for range 20 {
		putFor(t, l, "222222222222", 1<<10)
	}
	subprocess.WithoutDescriptors(t, func() { _ = l.Rewrite(shorten) })
	syncLog(t, l)
	if got := indexesByAccount(t, l); len(got["111111111111"]) != 1 {
		t.Errorf("an account below its share has lost its history: %v", got)
	}
}
