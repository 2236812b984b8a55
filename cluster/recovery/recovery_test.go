package recovery

import (
	"encoding/json"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestTheFirstIndexIsFarAheadEvenIfTheClockIsBehind(t *testing.T) {
	const now = iam.Time(1_800_000_000_000)
	last := FirstIndex(7, now) + 1000
	for _, clock := range []iam.Time{-1, 0, now, now + 60_000} {
		if first := FirstIndex(last, clock); first < last+1_000_000 || first >= 1<<53 {
			t.Errorf("at %d, index %d follows %d", clock, first, last)
		}
	}
}

// released is an attachment in the format of cluster version 12.
const released = `{"current":5,"forked":3,"members":[{"id":"a","address":"store-1:8471","voter":true}],` +
	`"usage":[{"id":"S","node":"a","version":9,"until":4,"stopped":true,"left":6,"gaps":[{"from":1,"to":2}],"days":[{"day":1,"version":8,"rows":"AQ=="}]}]}`

func TestAttachmentsAreWrittenAsEver(t *testing.T) {
	a, err := ParseAttachment([]byte(released))
	if again, _ := json.Marshal(a); err != nil || string(again) != released || !a.HasAllUsage() {
		t.Errorf("%s, %v", again, err)
	}
	a.Members = append(a.Members, Member{ID: "older"})
	if none, err := ParseAttachment(nil); err != nil || none.HasAllUsage() || a.HasAllUsage() {
		t.Errorf("a backup without the usage of a node counts as complete: %v", err)
	}
}

func FuzzParseAttachment(f *testing.F) {
	f.Add([]byte(released))
	f.Add([]byte(released[:40]))
	f.Fuzz(func(t *testing.T, text []byte) {
		a, err := ParseAttachment(text)
		if err != nil {
			return
		}
		if again, err := json.Marshal(a); err != nil {
			t.Fatal(err)
		} else if _, err := ParseAttachment(again); err != nil {
			t.Error(err)
		}
	})
}
