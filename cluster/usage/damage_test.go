package usage

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

// closedDay is a day with an index, in which the accounts 1 and 2 each have a row with 100 requests.
type closedDay struct {
	*testing.T
	dir    string
	day    iam.Day
	table  *Table
	totals *Totals
}

func newClosedDay(t *testing.T) *closedDay {
	c := &closedDay{T: t, dir: t.TempDir(), day: noon.Day() - 2}
	fillDays(t, c.dir, 3, func(first iam.Hour) []iam.Usage { return []iam.Usage{row(first+1, "1", 100), row(first+1, "2", 100)} })
	c.restart(noon)
	return c
}

func (c *closedDay) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// restart opens the directory, and saves it as a node that stops does.
func (c *closedDay) restart(now iam.Time) {
	c.table = open(c.T, c.dir, now)
	var err error
	c.totals, err = OpenTotals(c.table, now)
	c.must(err)
	_, _ = c.totals.Save(c.Context(), "node", now, true) // the roll-up of a damaged day is an error
}

// flip changes a bit of the day's file, which also gets a new modification time, as a copy does.
func (c *closedDay) flip(at int) (size int) {
	content, err := os.ReadFile(c.table.file(c.day))
	c.must(err)
	content[at] ^= 1 << (at % 8)
	c.must(os.WriteFile(c.table.file(c.day), content, 0o600))
	c.must(os.Chtimes(c.table.file(c.day), time.Time{}, time.Unix(int64(at), 0)))
	return len(content)
}

// check queries the day's rows, and wants a gap exactly if a row is missing.
func (c *closedDay) check(wantedRows int) {
	c.Helper()
	q := iam.UsageOf{From: c.day.Time().Hour(), To: (c.day + 1).Time().Hour(), Per: iam.PerDay}
	found, err := c.table.Query(c.Context(), q)
	c.must(err)
	if len(found) != wantedRows || slices.ContainsFunc(found, func(u iam.Usage) bool { return u.Requests != 100 }) {
		c.Fatalf("got %+v, want %d rows", found, wantedRows)
	}
	if gaps := c.totals.Gaps(q, nil, nil, noon); slices.Equal(gaps, []Gap{{c.day.Time(), (c.day + 1).Time()}}) != (wantedRows < 2) {
		c.Fatalf("%d rows have the gaps %v", wantedRows, gaps)
	}
}

func TestEveryFlippedBitOfAClosedDayIsAGap(t *testing.T) {
	t.Parallel()
	c := newClosedDay(t)
	c.check(2)
	for at, size := 0, 1; at < size; at++ {
		c.totals.sources[c.totals.own].Gaps = nil
		size = c.flip(at)
		c.check(1)
		c.flip(at)
	}
}

func TestNeitherARestartNorTheRollUpHidesDamage(t *testing.T) {
	t.Parallel()
	c := newClosedDay(t)
	c.flip(20)
	c.restart(noon)
	c.check(1)
	c.restart(noon + hourlyRetentionDays*dayLength)
	c.check(1)
}

func TestARolledUpDayHasNewChecksums(t *testing.T) {
	t.Parallel()
	c := newClosedDay(t)
	c.restart(noon + hourlyRetentionDays*dayLength)
	c.flip(20)
	c.check(1)
	c.flip(20)
	c.totals.sources[c.totals.own].Gaps = nil
	c.check(2)
}

func TestAnotherNodeLearnsOfDamageWithTheNextExchange(t *testing.T) {
	t.Parallel()
	c, other := newClosedDay(t), newClosedDay(t)
	sync := func() {
		_, err := other.totals.Sync(noon, func(request Exchange) (Exchange, error) { return c.totals.Respond(request, noon) })
		c.must(err)
	}
	sync()
	c.flip(20)
	c.check(1)
	sync()
	if gaps := other.totals.Gaps(iam.UsageOf{To: noon.Hour()}, []string{"node"}, nil, noon); len(gaps) != 1 {
		t.Errorf("the other node has the gaps %v", gaps)
	}
}

func TestAFileOfAnotherSizeGetsANewIndex(t *testing.T) {
	t.Parallel()
	c := newClosedDay(t)
	index, err := os.ReadFile(indexPath(c.table.file(c.day)))
	c.must(err)
	first := c.day.Time().Hour()
	c.must(c.table.write(c.day, []iam.Usage{row(first, "1", 100), row(first, "2", 100), row(first, "3", 100)}))
	c.must(os.WriteFile(indexPath(c.table.file(c.day)), index, 0o600)) // as a build leaves it that knows no checksums
	c.check(3)
}
