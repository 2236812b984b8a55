package changes

import (
	"path/filepath"
	"testing"
	"time"
)

func TestTheLogReopensAtAPathThatLooksLikeAPattern(t *testing.T) {
	for _, name := range []string{"[prod] store", "[", `a\b`} {
		dir, c := filepath.Join(t.TempDir(), name), &clock{time.Now()}
		l := open(t, dir, Retention{}, c)
		put(t, l, 1, 5, c.now)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		wantIndexes(t, open(t, dir, Retention{}, c), 1, 5)
	}
}
