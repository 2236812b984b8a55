package cli

import (
	"errors"
	"fmt"
	"testing"

	"github.com/doorward/doorward/api/audit"
)

// forkedLog has the records from first to last. Those after shared are its own.
func forkedLog(name string, first, shared, last uint64) auditReader {
	return func(after uint64, limit int) (entries []audit.Entry, _ error) {
		for n := max(after+1, first); n <= last && len(entries) < limit; n++ {
			hash := fmt.Sprint(n)
			if n > shared {
				hash += name
			}
			entries = append(entries, audit.Entry{Hash: hash, Record: fmt.Appendf(nil, `{"sequence":%d,"action":"DeleteUser","index":%[1]d}`, n)})
		}
		return entries, nil
	}
}

func TestLostChangesBeginAfterTheLastCommonRecord(t *testing.T) {
	for shared := uint64(1); shared < 40; shared++ {
		for _, own := range []uint64{0, 1, 1500} {
			for _, first := range [][2]uint64{{1, 1}, {9, 1}, {1, 9}} {
				lost, err := findLostChanges(forkedLog("node", first[0], shared, shared+own), forkedLog("store", first[1], shared, shared+20))
				isComparable := shared >= max(first[0], first[1])
				if (err == nil) != isComparable || isComparable && (uint64(len(lost)) != own || own > 0 && lost[0].Sequence != shared+1) {
					t.Errorf("%d shared records, %d own, logs from %v: %d lost, %v", shared, own, first, len(lost), err)
				}
			}
		}
	}
}

func TestLostChangesDoNotFollowABusyStore(t *testing.T) {
	last, reads := uint64(2500), 0
	store := func(after uint64, limit int) ([]audit.Entry, error) {
		last++ // another client's call
		reads++
		if reads > 100 {
			return nil, errors.New("the command follows the audit log")
		}
		return forkedLog("store", 1, 10, last)(after, limit)
	}
	if lost, err := findLostChanges(forkedLog("node", 1, 10, 2010), store); err != nil || len(lost) != 2000 {
		t.Errorf("%d lost changes, %v", len(lost), err)
	}
}
