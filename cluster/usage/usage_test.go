package usage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
	"github.com/doorward/doorward/internal/tier"
)

const dayLength = iam.Time(24 * 60 * 60 * 1000)

// noon is that of a day long after 1970.
const noon = 20_000*dayLength + dayLength/2

func row(hour iam.Hour, account iam.AccountID, requests uint64) iam.Usage {
	return iam.Usage{Hour: hour, Account: account, Bucket: "photos", Principal: "arn:aws:iam::111111111111:user/ada", Kind: iam.UsageRead, Requests: requests, Successes: requests, Sent: 10 * requests}
}

func open(t *testing.T, dir string, now iam.Time) *Table {
	t.Helper()
	table, err := Open(dir, now)
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// total is the number of requests in an answer.
func total(t *testing.T, table *Table, q iam.UsageOf) (requests uint64, rows int) {
	t.Helper()
	all, err := table.Of(q)
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range all {
		requests += one.Requests
	}
	return requests, len(all)
}

func TestUsageSurvivesARestart(t *testing.T) {
	dir, hour := t.TempDir(), noon.Hour()
	table := open(t, dir, noon)
	table.Add([]iam.Usage{row(hour, "1", 1), row(hour, "1", 2), row(hour-1, "1", 4), row(hour, "2", 8), row(hour-24, "1", 16)}, noon, "1")
	if err := table.Save(noon); err != nil {
		t.Fatal(err)
	}
	again := open(t, dir, noon)
	again.Add([]iam.Usage{row(hour, "1", 32)}, noon, "1")
	for name, row := range map[string]struct {
		q              iam.UsageOf
		requests, rows int
	}{
		"all":             {iam.UsageOf{From: hour - 100, To: hour + 1, Per: iam.PerTotal}, 63, 2},
		"an account":      {iam.UsageOf{From: hour - 100, To: hour + 1, Per: iam.PerTotal, Account: "1"}, 55, 1},
		"by day":          {iam.UsageOf{From: hour - 100, To: hour + 1, Per: iam.PerDay, Account: "1"}, 55, 2},
		"by hour":         {iam.UsageOf{From: hour - 100, To: hour + 1, Per: iam.PerHour, Account: "1"}, 55, 3},
		"an hour":         {iam.UsageOf{From: hour, To: hour + 1, Per: iam.PerHour, Account: "1"}, 35, 1},
		"without the end": {iam.UsageOf{From: hour - 1, To: hour, Per: iam.PerHour}, 4, 1},
		"nobody":          {iam.UsageOf{From: hour - 100, To: hour + 1, Per: iam.PerTotal, Account: "3"}, 0, 0},
	} {
		if requests, rows := total(t, again, row.q); int(requests) != row.requests || rows != row.rows {
			t.Errorf("%s: %d requests in %d rows, want %d in %d", name, requests, rows, row.requests, row.rows)
		}
	}
}

// TestOldUsageIsThinnedOut: first the hours go, and then the day.
func TestOldUsageIsThinnedOut(t *testing.T) {
	dir, hour := t.TempDir(), noon.Hour()
	table := open(t, dir, noon)
	table.Add([]iam.Usage{row(hour, "1", 1), row(hour-1, "1", 2)}, noon, "1")
	q := iam.UsageOf{From: hour - 24, To: hour + 24, Per: iam.PerHour}
	for _, step := range []struct {
		after, requests, rows int
	}{{0, 3, 2}, {hourlyRetentionDays, 3, 2}, {hourlyRetentionDays + 1, 3, 1}, {dailyRetentionDays, 3, 1}, {dailyRetentionDays + 1, 0, 0}} {
		if err := table.Save(noon + iam.Time(step.after)*dayLength); err != nil {
			t.Fatal(err)
		}
		if requests, rows := total(t, table, q); int(requests) != step.requests || rows != step.rows {
			t.Errorf("after %d days: %d requests in %d rows, want %d in %d", step.after, requests, rows, step.requests, step.rows)
		}
	}
}

// TestASidecarsClockMayBeOff: what it tells of other days counts now.
func TestASidecarsClockMayBeOff(t *testing.T) {
	table, hour := open(t, t.TempDir(), noon), noon.Hour()
	table.Add([]iam.Usage{row(hour+5000, "1", 1), row(hour-5000, "1", 2), row(0, "1", 4)}, noon, "1")
	if requests, _ := total(t, table, iam.UsageOf{From: hour, To: hour + 1, Per: iam.PerHour}); requests != 7 {
		t.Errorf("%d requests now, want 7", requests)
	}
}

// TestAFloodOfNamesIsBounded: it takes no more room, and nothing of it is missing in the account's sum.
func TestAFloodOfNamesIsBounded(t *testing.T) {
	table, hour := open(t, t.TempDir(), noon), noon.Hour()
	table.first = 100
	for _, of := range []iam.Hour{hour, hour - 24} {
		for n := range 1000 {
			one := row(of, "1", 1)
			one.Bucket = fmt.Sprint("bucket-", n)
			table.Add([]iam.Usage{one}, noon, "1")
		}
		if requests, rows := total(t, table, iam.UsageOf{From: of - 12, To: of + 1, Per: iam.PerTotal}); requests != 1000 || rows != 101 {
			t.Errorf("%d requests in %d rows, want 1000 in 101", requests, rows)
		}
	}
}

func TestAnAnswerIsBounded(t *testing.T) {
	tier.CI(t)
	all := make([]iam.Usage, maxResponseRows+1)
	for i := range all {
		all[i] = row(iam.Hour(i), "1", 1)
	}
	if sum, err := Sum(all[1:]); len(sum) != maxResponseRows || err != nil {
		t.Errorf("%d rows, %v", len(sum), err)
	}
	if _, err := Sum(all[1:], all[:1]); !errors.Is(err, ErrTooManyRows) {
		t.Errorf("an answer beyond the limit: %v", err)
	}
}

// TestNoAccountTakesTheRoomOfAnother: what one is told of itself is the same however much others use, and what it has no
// room for itself is in its sum.
func TestNoAccountTakesTheRoomOfAnother(t *testing.T) {
	const first, quiet, busy = iam.AccountID("1"), iam.AccountID("2"), iam.AccountID("3")
	hour := noon.Hour() - 12 // merged rows have the first hour of their day
	q := iam.UsageOf{From: hour, To: hour + 1, Per: iam.PerHour, Account: quiet}
	read := func(flood int) []iam.Usage {
		dir := t.TempDir()
		table := open(t, dir, noon)
		table.first, table.each = 100, 10
		use := func(account iam.AccountID, buckets int) {
			for n := range buckets {
				one := row(hour, account, 1)
				one.Bucket = fmt.Sprint("bucket-", n)
				table.Add([]iam.Usage{one}, noon, first)
			}
		}
		use(quiet, 5)
		use(busy, flood)
		use(first, flood)
		use(quiet, 12)
		for account, most := range map[iam.AccountID]int{busy: 10, first: 100} {
			if requests, rows := total(t, table, iam.UsageOf{From: hour, To: hour + 1, Per: iam.PerHour, Account: account}); flood > 0 && (int(requests) != flood || rows != most+1) {
				t.Errorf("account %s: %d requests in %d rows, want %d in %d", account, requests, rows, flood, most+1)
			}
		}
		if err := table.Save(noon); err != nil {
			t.Fatal(err)
		}
		known, err := open(t, dir, noon).Of(q)
		if err != nil {
			t.Fatal(err)
		}
		slices.SortFunc(known, func(a, b iam.Usage) int { return strings.Compare(a.Bucket, b.Bucket) })
		return known
	}
	alone, beside := read(0), read(1000)
	if len(alone) != 11 || alone[0].Bucket != usagerows.Merged || alone[0].Requests != 2 || !cmp.Equal(alone, beside) {
		t.Errorf("the quiet account reads\n%v\nand beside busy ones\n%v", alone, beside)
	}
}

func TestADamagedFileIsPutAside(t *testing.T) {
	dir := t.TempDir()
	table := open(t, dir, noon)
	table.Add([]iam.Usage{row(noon.Hour(), "1", 1)}, noon, "1")
	if err := table.Save(noon); err != nil {
		t.Fatal(err)
	}
	file := table.file(noon.Day())
	if err := os.WriteFile(file, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	again, err := Open(dir, noon)
	if err == nil || again == nil {
		t.Fatal("the damage is not told:", err)
	}
	again.Add([]iam.Usage{row(noon.Hour(), "1", 5)}, noon, "1")
	if err := again.Save(noon); err != nil {
		t.Fatal(err)
	}
	if requests, _ := total(t, open(t, dir, noon), iam.UsageOf{From: noon.Hour(), To: noon.Hour() + 1}); requests != 5 {
		t.Errorf("%d requests, want 5", requests)
	}
	if text, err := os.ReadFile(filepath.Join(dir, filepath.Base(file)+".damaged")); err != nil || string(text) != "damaged" {
		t.Errorf("put aside: %q, %v", text, err)
	}
}

// FuzzDecode: a damaged file gives an error or rows.
func FuzzDecode(f *testing.F) {
	table, err := Open(f.TempDir(), noon)
	if err != nil {
		f.Fatal(err)
	}
	if err := table.write(noon.Day(), []iam.Usage{row(noon.Hour(), "1", 1)}); err != nil {
		f.Fatal(err)
	}
	content, err := os.ReadFile(table.file(noon.Day()))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(content)
	f.Add(content[:len(content)-1])
	f.Fuzz(func(t *testing.T, b []byte) {
		known, err := decode(b, "")
		if err != nil {
			return
		}
		all := known.list("")
		if sum, err := Sum(all); err != nil || len(sum) != len(all) {
			t.Fatal(len(sum), len(all), err)
		}
	})
}
