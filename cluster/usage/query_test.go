package usage

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
)

// fillDays records rows on each of the days up to noon. All but the last two days are then only in files.
func fillDays(t *testing.T, dir string, days int, rowsOf func(first iam.Hour) []iam.Usage) (table *Table, all []iam.Usage) {
	table = open(t, dir, noon-iam.Time(days)*dayLength)
	for ago := days - 1; ago >= 0; ago-- {
		end := (noon.Day() - iam.Day(ago) + 1).Time() - 1
		day := rowsOf(end.Day().Time().Hour())
		table.Add(day, end, "1")
		all = append(all, day...)
		if table.Save(end) != nil {
			t.Fatal("cannot save")
		}
	}
	return table, all
}

func TestQueriesAgreeWithAddingUpEveryRow(t *testing.T) {
	t.Parallel()
	random, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	table, all := fillDays(t, dir, 5, func(first iam.Hour) (day []iam.Usage) {
		for range 60 {
			day = append(day, iam.Usage{
				Hour: first + iam.Hour(random.IntN(24)), Account: iam.AccountID(pick("1", "2", "3")), Bucket: pick("", "a", "b"),
				Principal: iam.ARN(pick("", "x", "y")), Kind: iam.UsageKind(pick("read", "write")), Requests: 3, Successes: 2, Received: 5, Sent: 7,
			})
		}
		return day
	})
	index := indexPath(table.file(noon.Day() - 3))
	saved, err := os.ReadFile(index)
	if err != nil {
		t.Fatalf("Save built no index: %v", err)
	}
	for round := range 400 {
		if round%20 == 0 { // a truncated index is rebuilt
			os.WriteFile(index, saved[:random.IntN(len(saved))], 0o600)
		}
		step := []int{1, 24}[random.IntN(2)]
		q := iam.UsageOf{
			Account: iam.AccountID(pick("", "1", "2", "4")), From: (noon.Day() - 5).Time().Hour() + iam.Hour(step*random.IntN(72/step)),
			Per: iam.UsagePer(pick("hour", "day", "total")), Bucket: pick("", "", "a"), By: iam.UsageBy(pick("", "bucket", "account")),
		}
		q.To = q.From + iam.Hour(step*random.IntN(120/step))
		want, got := rows{}, rows{}
		for _, one := range all {
			if (q.Account == "" || one.Account == q.Account) && one.Hour >= q.From && one.Hour < q.To && q.Fold(&one) {
				one.Hour = q.Floor(one.Hour)
				want.add(&one)
			}
		}
		found, err := table.Query(t.Context(), q)
		for i := range found {
			got.add(&found[i])
		}
		if err != nil || len(found) != len(want) || !maps.Equal(got, want) {
			t.Fatalf("%+v: %d rows, want %d, or other counts; error %v", q, len(found), len(want), err)
		}
	}

	later := noon + (dailyRetentionDays+1)*dayLength
	if err := errors.Join(table.Save(later), table.Save(later+dayLength)); err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, indexDir, "*")); len(left) > 0 {
		t.Errorf("indexes outlive their days: %v", left)
	}
}

func TestAQueryCostsWhatItReturns(t *testing.T) {
	work := func(others int, q iam.UsageOf) float64 {
		table, _ := fillDays(t, t.TempDir(), 4, func(first iam.Hour) []iam.Usage {
			day := []iam.Usage{row(first, "2", 1)}
			for n := range others {
				day = append(day, iam.Usage{Hour: first, Account: "1", Bucket: "large", Principal: iam.ARN(fmt.Sprint("user-", n)), Requests: 1})
			}
			return day
		})
		q.From, q.To = (noon.Day() - 3).Time().Hour(), (noon.Day() + 1).Time().Hour()
		return testing.AllocsPerRun(1, func() { total(t, table, q) })
	}
	for name, q := range map[string]iam.UsageOf{
		"all rows of a small account": {Account: "2", Per: iam.PerHour},
		"the sums of the buckets":     {By: iam.ByBucket, Per: iam.PerTotal},
		"the sums of the accounts":    {By: iam.ByAccount, Per: iam.PerDay},
	} {
		if few, many := work(1, q), work(2000, q); many > few+100 {
			t.Errorf("%s: %.0f allocations, but %.0f beside a large account", name, few, many)
		}
	}
}

func TestAQueryStopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := open(t, t.TempDir(), noon).Query(ctx, iam.UsageOf{To: noon.Hour()}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// indexedDay is a table whose oldest day has an index and one request.
type indexedDay struct {
	table *Table
	path  string
	index []byte
}

func newIndexedDay(t *testing.T) indexedDay {
	t.Helper()
	table, _ := fillDays(t, t.TempDir(), 3, func(first iam.Hour) []iam.Usage { return []iam.Usage{row(first, "1", 1)} })
	path := indexPath(table.file(noon.Day() - 2))
	index, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return indexedDay{table, path, index}
}

// checkWithIndex queries each section with a replaced index.
func (d indexedDay) checkWithIndex(t *testing.T, index []byte) {
	t.Helper()
	for _, by := range []iam.UsageBy{"", iam.ByBucket, iam.ByAccount} {
		if err := os.WriteFile(d.path, index, 0o600); err != nil {
			t.Fatal(err)
		}
		q := iam.UsageOf{From: (noon.Day() - 2).Time().Hour(), To: (noon.Day() - 1).Time().Hour(), By: by, Per: iam.PerDay}
		found, err := d.table.Query(t.Context(), q)
		if err != nil || len(found) != 1 || found[0].Requests != 1 {
			t.Fatalf("by %q: got %+v, %v with the index %x", by, found, err, index)
		}
	}
}

func TestADamagedIndexChangesNoCount(t *testing.T) {
	t.Parallel()
	day := newIndexedDay(t)
	for at := range day.index {
		damaged := slices.Clone(day.index)
		damaged[at] ^= 0x80 >> (at % 8)
		day.checkWithIndex(t, damaged)
	}
}

func TestATruncatedIndexIsRebuilt(t *testing.T) {
	t.Parallel()
	day := newIndexedDay(t)
	day.checkWithIndex(t, day.index[:binary.BigEndian.Uint64(day.index[8*indexSize:])])
	if rebuilt, err := os.ReadFile(day.path); err != nil || !bytes.Equal(rebuilt, day.index) {
		t.Errorf("got %x, %v; want %x", rebuilt, err, day.index)
	}
}

func FuzzIndex(f *testing.F) {
	f.Add([]byte{}, 0)
	f.Add([]byte{0xff, 0xff, 0xff, 0xff}, 8*entryCount)
	f.Add([]byte{0xff, 0xff, 0xff, 0xff}, 8*(headerValues+4))
	f.Add([]byte{0x7f, 0, 0, 0, 0, 0, 0, 0, 1}, 8*indexSize) // a size that would allow the huge number of entries
	f.Add([]byte("00\x80"), 110)                             // an offset that is negative as an int64
	f.Fuzz(func(t *testing.T, damage []byte, at int) {
		day := newIndexedDay(t)
		offset := int(uint(at) % uint(len(day.index)))
		copy(day.index[offset:], damage)
		day.checkWithIndex(t, day.index)
	})
}
