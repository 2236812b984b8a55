package usage

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
)

// TestTheNewestMeasurementCounts, also after a restart, and for some days.
func TestTheNewestMeasurementCounts(t *testing.T) {
	dir := t.TempDir()
	open := func(now iam.Time) *Buckets {
		t.Helper()
		b, err := OpenBuckets(dir, now)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	size := func(bytes uint64, at iam.Time) iam.Stored {
		return iam.Stored{Bucket: "photos", Account: "1", Bytes: bytes, Objects: 1, At: at}
	}
	b := open(noon)
	b.Add([]iam.Stored{size(1, noon-2), size(2, noon-1), size(3, noon-3)}, noon)
	if got, _ := b.Of("photos"); got != size(2, noon-1) {
		t.Errorf("%+v", got)
	}
	b.Add([]iam.Stored{size(4, noon+dayLength)}, noon+1) // by a clock that is a day ahead
	b.Add([]iam.Stored{size(5, noon+2)}, noon+2)
	if got, _ := b.Of("photos"); got != size(5, noon+2) {
		t.Errorf("after a measurement by a clock that is ahead: %+v", got)
	}
	if diff := cmp.Diff([]iam.Stored{size(5, noon+2)}, b.Since(noon+2)); diff != "" || len(b.Since(noon+3)) != 0 {
		t.Errorf("what is new: %s, then %v", diff, b.Since(noon+3))
	}
	if err := b.Save(noon + 3); err != nil {
		t.Fatal(err)
	}
	again := open(noon + 4)
	if got, _ := again.Of("photos"); got != size(5, noon+2) {
		t.Errorf("after a restart: %+v", got)
	}
	for _, after := range []iam.Time{sizeRetentionDays, sizeRetentionDays + 1} {
		if err := again.Save(noon + after*dayLength); err != nil {
			t.Fatal(err)
		}
		if _, known := open(noon + after*dayLength).Of("photos"); known != (after == sizeRetentionDays) {
			t.Errorf("after %d days it is known: %v", after, known)
		}
	}
}
