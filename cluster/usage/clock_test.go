package usage

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/clockguard"
)

func TestUsageIsDeletedOnlyByASteadyClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		totals := openTotals(t, dir, someNoon)
		buckets, err := OpenBuckets(dir, someNoon)
		if err != nil {
			t.Fatal(err)
		}
		totals.table.Guard = clockguard.New(time.Now, nil)
		buckets.Guard = totals.table.Guard
		save := func(now iam.Time) {
			record(t, totals, now, 1)
			if err := buckets.Save(now); err != nil {
				t.Fatal(err)
			}
		}
		buckets.Add([]iam.Stored{{Bucket: "photos", At: someNoon}}, someNoon)
		save(someNoon)
		save(someNoon + 40*oneDay) // would roll up the hours
		for _, want := range []bool{true, false} {
			save(someNoon + 500*oneDay)
			requests, _ := total(t, totals.table, iam.UsageOf{From: someNoon.Hour(), To: someNoon.Hour() + 1, Per: iam.PerHour})
			_, hasSize := buckets.Of("photos")
			daily, _ := buckets.Daily.On(someNoon.Day())
			for name, got := range map[string]bool{
				"hours": requests > 0, "totals": totals.sources[totals.own].Days[someNoon.Day()] != 0, "sizes": hasSize, "daily sizes": len(daily) > 0,
			} {
				if got != want {
					t.Errorf("the %s are retained: %v", name, got)
				}
			}
			time.Sleep(clockguard.Delay)
		}
	})
}

func TestACorrectedClockContinuesTheUsageOfItsDay(t *testing.T) {
	dir := t.TempDir()
	for _, started := range []iam.Time{noon, noon + 10*dayLength} {
		table := open(t, dir, started)
		table.Add([]iam.Usage{row(noon.Hour(), "1", 1)}, noon, "1")
		if err := table.Save(noon); err != nil {
			t.Fatal(err)
		}
	}
	if requests, _ := total(t, open(t, dir, noon), iam.UsageOf{From: noon.Hour(), To: noon.Hour() + 1}); requests != 2 {
		t.Errorf("%d requests, want 2", requests)
	}
}
