package audit

import (
	"path/filepath"
	"testing"
)

func TestTheLogContinuesAtAPathThatLooksLikeAPattern(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "[prod] store")
	for range 2 {
		l, err := Open(dir, "node", Keep{})
		if err != nil {
			t.Fatal(err)
		}
		if err := l.Append(Record{}, true); err != nil {
			t.Fatal(err)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if entries, err := Read(dir, 0, 10); err != nil || len(entries) != 2 {
		t.Errorf("got %d entries, %v; want 2", len(entries), err)
	}
}
