package usage

import (
	"os"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestAnOldDayIsReadOnce damages the file, so that every read of it is an error.
func TestAnOldDayIsReadOnce(t *testing.T) {
	dir, old := t.TempDir(), noon+(hourlyRetentionDays+1)*dayLength
	table := open(t, dir, old)
	if err := os.WriteFile(table.file(noon.Day()), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	if table.Save(old) == nil {
		t.Error("the day was not read")
	}
	for name, err := range map[string]error{
		"the next save": table.Save(old + 1), "the next day": table.Save(old + dayLength), "a restart": open(t, dir, old+dayLength).Save(old + dayLength),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDaysAreRolledUpAfterTheClockWasAhead(t *testing.T) {
	table, hour := open(t, t.TempDir(), noon), noon.Hour()
	for _, days := range []iam.Time{1000, 0, hourlyRetentionDays + 1} {
		if days == 0 {
			table.Add([]iam.Usage{row(hour, "1", 1), row(hour-1, "1", 2)}, noon, "1")
		}
		if err := table.Save(noon + days*dayLength); err != nil {
			t.Fatal(err)
		}
	}
	if requests, rows := total(t, table, iam.UsageOf{From: hour - 24, To: hour + 24, Per: iam.PerHour}); requests != 3 || rows != 1 {
		t.Errorf("%d requests in %d rows, want 3 in 1", requests, rows)
	}
}
