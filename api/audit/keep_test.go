package audit

import (
	"testing"
	"time"
)

func TestOnlyExpireDeletesByAge(t *testing.T) {
	for name, row := range map[string]struct {
		keep          Keep
		before, after uint64 // the number of records
	}{
		"an age limit": {Keep{Age: time.Nanosecond}, 3, 1},
		"a size limit": {Keep{Size: 1}, 1, 1},
		"recent files": {Keep{Age: 48 * time.Hour}, 3, 3},
	} {
		t.Run(name, func(t *testing.T) {
			dir, all := t.TempDir(), history(3)
			s := NewStore(dir, row.keep)
			defer s.Close()
			for i := range all {
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if err := s.Open(); err != nil {
					t.Fatal(err)
				}
				if i > 0 {
					s.log.size = segmentSize // starts a new file
				}
				put(t, s, all[i:i+1])
			}
			holds(t, dir, s, all[2].AuditHead, row.before)
			if err := s.Expire(time.Now().Add(time.Hour)); err != nil {
				t.Fatal(err)
			}
			holds(t, dir, s, all[2].AuditHead, row.after)
		})
	}
}
