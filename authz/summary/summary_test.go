package summary

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
)

const today iam.Day = 20_000

func user(account iam.AccountID, name string) iam.AccessPrincipal {
	return iam.AccessPrincipal{Ref: iam.Ref{Account: account, Kind: iam.KindUser, Name: name}}
}

func request(bucket, key string, day iam.Day) *iam.AccessRow {
	return &iam.AccessRow{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: bucket, Path: key, Last: day}
}

func address(n int) iam.AccessSource {
	return SourceOf(netip.AddrFrom4([4]byte{10, 0, 0, byte(n)}), true)
}

// deliver merges a recorder's changes into a table, and returns the new cursor.
func deliver(r *Recorder, cursor uint64, t *Table, day iam.Day) uint64 {
	for {
		part, next := r.Report(cursor, day.Time())
		if len(part.Principals) == 0 {
			return cursor
		}
		t.Merge(part, day)
		cursor = next
	}
}

func selectAll(t *Table, from iam.Day) []iam.PrincipalAccess {
	return t.Select(from, func(*iam.AccessPrincipal) bool { return true }).Principals
}

func listPaths(all []iam.PrincipalAccess) (paths []string) {
	for _, access := range all {
		for _, row := range access.Rows {
			paths = append(paths, row.Path+map[bool]string{true: "*"}[row.IsPrefix])
		}
	}
	slices.Sort(paths)
	return paths
}

func TestANameIsWidenedOnlyAfterItHasVaried(t *testing.T) {
	for keys, want := range map[string]string{
		"srv0042/config srv0042/data/one":             "srv0042/config srv0042/data/one",
		"srv0042/a srv0043/b":                         "srv*",
		"srv0042/a mail/a 2026-report/a":              "2026-report/a mail/a srv0042/a",
		"h1/data/3f/3fa94c1d77 h1/data/ab/ab094c1d77": "h1/data/*",
		"db/a cd/a":                                           "cd/a db/a",
		"keys/ab3fa94c1d keys/ab4c1d77f0":                     "keys/*",
		"db/dump-20261226.sql db/dump-20261227.sql":           "db/dump-*",
		"srv0042/2026/12/27/a srv0042/2026/12/28/a":           "srv0042/*",
		"lake/year=2026/month=11/a lake/year=2026/month=12/a": "lake/year=*",
		"lake/dt=2026-12-26/p lake/dt=2026-12-27/p":           "lake/dt=*",
		"0042/7/a 0042/8/a":                                   "0042/*",
		"home/u12345/a home/u54321/a":                         "home/u12345/a home/u54321/a",
		"a/b/c/d/srv0042/f":                                   "a/b/c/d/srv0042/f",
		"a/\xff/b":                                            "a/*",
		"a/" + strings.Repeat("x", 300):                       "a/*",
	} {
		r, table := new(Recorder), NewTable(today.Time())
		for key := range strings.SplitSeq(keys, " ") {
			r.Record(user("1", "u12345"), request("b", key, today), address(1))
		}
		deliver(r, 0, table, today)
		if got := strings.Join(listPaths(selectAll(table, 0)), " "); got != want {
			t.Errorf("%q: got %q, want %q", keys, got, want)
		}
	}
}

func TestSiblingsFoldIntoTheirFolder(t *testing.T) {
	var r Recorder
	for _, key := range []string{"x/a", "x/b", "x/c", "y/a", "y/b", "y/c", "y/d", "p", "q", "r", "s"} {
		r.Record(user("1", "u"), request("b", key, today), address(1))
	}
	table := NewTable(today.Time())
	deliver(&r, 0, table, today)
	if got, want := listPaths(selectAll(table, 0)), []string{"p", "q", "r", "s", "x/a", "x/b", "x/c", "y/*"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWideRowAgesOut(t *testing.T) {
	var r Recorder
	table := NewTable(today.Time())
	r.Record(user("1", "u"), request("b", "20261226", today), address(1))
	r.Record(user("1", "u"), request("b", "20261227", today), address(1))
	cursor := deliver(&r, 0, table, today)
	r.Record(user("1", "u"), request("b", "x/y", today+1), address(1))
	deliver(&r, cursor, table, today+1)
	if got := listPaths(selectAll(table, today)); !slices.Equal(got, []string{"*", "x/y"}) {
		t.Errorf("both days: %q", got)
	}
	table.Expire(today + RetentionDays + 1)
	if !slices.Equal(listPaths(selectAll(table, 0)), []string{"x/y"}) {
		t.Errorf("after the retention period: %q", listPaths(selectAll(table, 0)))
	}
	table.Expire(today + RetentionDays + 2)
	if table.size != 0 || len(table.sets) != 0 {
		t.Errorf("an expired table has %d bytes in %d sets", table.size, len(table.sets))
	}
}

// Every request is covered by a row that has its source, or is reported as dropped: at any node, whatever was folded or evicted.
func TestNoRequestIsLostSilently(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 77))
		recorders, cursors := [2]Recorder{}, [2]uint64{}
		tables := [2]*Table{NewTable(today.Time()), NewTable(today.Time())}
		if seed%4 == 3 {
			recorders[0].init(30 << 10)
			tables[1].limit = 40 << 10
		}
		type recorded struct {
			by     iam.AccessPrincipal
			row    *iam.AccessRow
			source iam.AccessSource
		}
		var all []recorded
		buckets, day := []int{1, 3, 200}[seed%3], today
		for n := range 1500 {
			segments := make([]string, 1+random.IntN(6))
			for i := range segments {
				segments[i] = []string{"a", "b", "cc", "d", "e", "", "2026", "k=v", "é", "\xfe"}[random.IntN(10)]
			}
			day = today + iam.Day(n/600)
			one := recorded{
				user(iam.AccountID(fmt.Sprint(random.IntN(2))), fmt.Sprint("u", random.IntN(2))),
				request(fmt.Sprint("b", random.IntN(buckets)), strings.Join(segments, "/"), day), address(random.IntN(1 + int(seed))),
			}
			at := random.IntN(2)
			if set := recorders[at].Record(one.by, one.row, one.source); !set.Has(one.row, &one.source) {
				t.Fatalf("seed %d: %+v would be recorded again", seed, one.row)
			}
			all = append(all, one)
			if n%200 == 0 {
				cursors[at] = deliver(&recorders[at], cursors[at], tables[at], day)
			}
		}
		for at := range recorders {
			deliver(&recorders[at], cursors[at], tables[at], day)
		}
		for part, cursor := tables[0].ChangedAfter(0); len(part.Principals) > 0; part, cursor = tables[0].ChangedAfter(cursor) {
			tables[1].Merge(part, day)
		}
		covered, byDay := 0, map[iam.Day][]iam.PrincipalAccess{}
		for d := today; d <= day; d++ {
			byDay[d] = selectAll(tables[1], d)
		}
		for _, one := range all {
			isCovered, isDropped := false, false
			for _, access := range byDay[one.row.Last] {
				isOwn := access.Principal == one.by
				isDropped = isDropped || access.Dropped != 0 && (isOwn || access.Principal.Traits == iam.TraitAll && access.Principal.Ref.Account == one.by.Ref.Account)
				isCovered = isCovered || isOwn && slices.ContainsFunc(access.Rows, func(row iam.AccessRow) bool {
					return covers(&row, one.row) && (row.MoreSources >= one.row.Last ||
						slices.ContainsFunc(row.Samples, func(s iam.AccessSample) bool { return s.Source == one.source && s.Day >= one.row.Last }))
				})
			}
			if isCovered {
				covered++
			} else if !isDropped || buckets < 100 && seed%4 != 3 {
				t.Fatalf("seed %d: %+v of %v is not covered; dropped: %v", seed, one.row, one.by.Ref, isDropped)
			}
		}
		if covered == 0 {
			t.Errorf("seed %d: no request is covered", seed)
		}
	}
}

func TestMergingTwiceChangesNothing(t *testing.T) {
	var r Recorder
	for n := range 300 {
		r.Record(user("1", "u"), request("b", fmt.Sprintf("f%c/%d", 'g'+n%7, n), today+iam.Day(n/150)), address(n%6))
	}
	table := NewTable(today.Time())
	deliver(&r, 0, table, today+1)
	before, sequence := selectAll(table, 0), table.sequence
	deliver(&r, 0, table, today+1)
	own, _ := table.ChangedAfter(0)
	table.Merge(own, today+1)
	if table.sequence != sequence || !reflect.DeepEqual(selectAll(table, 0), before) {
		t.Errorf("%d more changes", table.sequence-sequence)
	}
}

func TestInvalidRowsCountAsDropped(t *testing.T) {
	table := NewTable(today.Time())
	unknown := iam.AccessRow{Action: "s3:GetObject", Target: 99, Last: today + 5, Samples: []iam.AccessSample{{Day: today + 5}}}
	table.Merge(iam.AccessSummary{Principals: []iam.PrincipalAccess{{Principal: user("1", "u"), Rows: []iam.AccessRow{unknown}}}}, today)
	if got := selectAll(table, today); len(got) != 1 || got[0].Dropped != today || len(got[0].Rows) != 0 {
		t.Errorf("got %+v", got)
	}
}

// A flood stays within the memory limit, as the heap measures it, and displaces only the rows of its own account.
func TestMemoryIsBounded(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	measureHeap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	for _, length := range []int{1, 240} {
		before, r := measureHeap(), &Recorder{}
		r.Record(user("1", "quiet"), request("b", "a", today), address(1))
		for n := range 60_000 / (1 + length/100) {
			r.Record(user("2", fmt.Sprint("u", n/(1+7*(length%2)))), request(fmt.Sprint("b", n%8), strings.Repeat("k", length), today), address(1))
		}
		used := measureHeap() - before
		t.Logf("keys of %d bytes: %d KiB", length, used>>10)
		if used > recorderLimit || used < recorderLimit/2 {
			t.Errorf("keys of %d bytes: the recorder takes %d bytes; the limit is %d", length, used, recorderLimit)
		}
		var dropped []iam.AccountID
		for key := range r.sets {
			if key.principal.Traits == iam.TraitAll {
				dropped = append(dropped, key.principal.Ref.Account)
			}
		}
		if r.sets[setKey{user("1", "quiet"), today}] == nil || !slices.Equal(dropped, []iam.AccountID{"2"}) {
			t.Errorf("rows were dropped of the accounts %q", dropped)
		}
	}
}

func FuzzCutPath(f *testing.F) {
	for _, key := range []string{"", "/", "a/b=c/d", "a/2026/x", "a/\xff", "é1234 è1234", "2026/1/a 2026/2/a"} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		if path, isPrefix := cutPath(key); !strings.HasPrefix(key, path) || !isPrefix && path != key || !isRecordable(path) {
			t.Errorf("%q is cut to %q, prefix %v", key, path, isPrefix)
		}
		a, b, _ := strings.Cut(key, " ")
		if prefix, varies := VaryingPrefix(a, b, "u"); varies && isRecordable(key) && !(strings.HasPrefix(a, prefix) && strings.HasPrefix(b, prefix) && isRecordable(prefix)) {
			t.Errorf("%q and %q vary after %q", a, b, prefix)
		}
	})
}
