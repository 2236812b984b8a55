package usage

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
)

const (
	someNoon = iam.Time(1_800_014_400_000)
	oneDay   = iam.Time(24 * 60 * 60 * 1000)
)

var allTime = iam.UsageOf{To: someNoon.Hour() + 24*1000}

func openTotals(t testing.TB, dir string, now iam.Time) *Totals {
	t.Helper()
	table, err := Open(dir, now)
	if err != nil {
		t.Fatal(err)
	}
	totals, err := OpenTotals(table, now)
	if err != nil {
		t.Fatal(err)
	}
	return totals
}

func record(t testing.TB, totals *Totals, now iam.Time, requests uint64) {
	t.Helper()
	totals.table.Add([]iam.Usage{{Hour: now.Hour(), Account: iam.FirstAccount, Bucket: "photos", Principal: iam.FirstAccount.Root(), Kind: iam.UsageRead, Requests: requests}}, now, iam.FirstAccount)
	if _, err := totals.Save(t.Context(), "node-"+totals.own, now, false); err != nil {
		t.Fatal(err)
	}
}

func synchronize(t *testing.T, a, b *Totals, now iam.Time) {
	t.Helper()
	if source, err := a.Sync(now, func(e Exchange) (Exchange, error) { return b.Respond(e, now) }); err != nil || source != b.own {
		t.Fatalf("source %s, want %s: %v", source, b.own, err)
	}
}

func copiedRequests(t *testing.T, totals *Totals) (requests uint64) {
	t.Helper()
	all, err := totals.Query(t.Context(), allTime, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range all {
		requests += one.Requests
		if one.Principal != UnknownPrincipal || one.Bucket != "photos" {
			t.Errorf("row %+v", one)
		}
	}
	return requests
}

// TestCopiesConverge records and synchronizes in a random order. Nodes 0 and 2 never meet.
func TestCopiesConverge(t *testing.T) {
	random, now := rand.New(rand.NewPCG(1, 2)), someNoon
	var nodes [3]*Totals
	var recorded [3]uint64
	for i := range nodes {
		nodes[i] = openTotals(t, t.TempDir(), now)
	}
	for range 40 {
		now += iam.Time(random.Int64N(int64(oneDay)))
		switch i := random.IntN(3); random.IntN(4) {
		case 0:
			synchronize(t, nodes[i%2], nodes[i%2+1], now)
		case 1:
			nodes[i] = openTotals(t, nodes[i].table.dir, now)
		default:
			requests := 1 + random.Uint64N(1000)
			record(t, nodes[i], now, requests)
			recorded[i] += requests
		}
	}
	for _, i := range []int{0, 2, 0} {
		synchronize(t, nodes[i], nodes[1], now)
	}
	for i, n := range nodes {
		if got, want := copiedRequests(t, n), recorded[0]+recorded[1]+recorded[2]-recorded[i]; got != want {
			t.Errorf("node %d has copies of %d requests, want %d", i, got, want)
		}
	}
	record(t, nodes[0], now+(dailyRetentionDays+1)*oneDay, 1)
	if folders, _ := os.ReadDir(nodes[0].dir); len(folders) != 1 || copiedRequests(t, nodes[0]) != 0 {
		t.Errorf("after the retention period, %d sources remain", len(folders))
	}
}

func TestAPartialCopyIsAGap(t *testing.T) {
	from, to, now := openTotals(t, t.TempDir(), someNoon), openTotals(t, t.TempDir(), someNoon), someNoon+oneDay
	record(t, from, someNoon, 1)
	record(t, from, now, 10)
	for _, want := range []struct {
		requests uint64
		gaps     []Gap
	}{{1, []Gap{{0, now}}}, {11, nil}} {
		if err := to.Merge(from.updatesFor(to.versions(), 1), now); err != nil {
			t.Fatal(err)
		}
		if got, gaps := copiedRequests(t, to), to.Gaps(allTime, nil, nil, now); got != want.requests || !slices.Equal(gaps, want.gaps) {
			t.Errorf("%d requests with the gaps %v, want %v", got, gaps, want)
		}
	}
}

func TestACrashLeavesAGapAndAShutdownNone(t *testing.T) {
	dir, restart := t.TempDir(), someNoon+5000
	record(t, openTotals(t, dir, someNoon), someNoon, 1)
	crashed, want := openTotals(t, dir, restart), []Gap{{someNoon, restart}}
	if _, err := crashed.Save(t.Context(), "node", restart+1000, true); err != nil {
		t.Fatal(err)
	}
	stopped := openTotals(t, dir, restart+oneDay)
	if got := stopped.Gaps(allTime, nil, nil, restart+oneDay); !slices.Equal(got, want) {
		t.Errorf("gaps %v, want %v", got, want)
	}
	if got := stopped.Gaps(iam.UsageOf{From: someNoon.Hour() + 1, To: allTime.To}, nil, nil, restart+oneDay); got != nil {
		t.Errorf("a later period has the gaps %v", got)
	}
	if got := stopped.Gaps(allTime, nil, []string{"never-copied"}, restart); !slices.Equal(got, []Gap{{0, restart}}) {
		t.Errorf("with a silent node that has no copy, the gaps are %v", got)
	}
}

// FuzzMerge passes what a forged backup could contain.
func FuzzMerge(f *testing.F) {
	valid, err := compress([]iam.Usage{{Hour: someNoon.Hour(), Account: iam.FirstAccount, Requests: 1}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(Missing(Gap{}).ID, valid)
	f.Add(Missing(Gap{}).ID, valid[:len(valid)/2])
	f.Add("../../outside", valid)
	f.Fuzz(func(t *testing.T, id string, content []byte) {
		dir := t.TempDir()
		totals := openTotals(t, filepath.Join(dir, "usage"), someNoon)
		_ = totals.Merge([]Update{{Source{ID: id, Version: 1}, []DayTotals{{someNoon.Day(), 1, content}}}}, someNoon)
		_, _ = totals.Query(t.Context(), allTime, nil)
		if files, _ := os.ReadDir(dir); len(files) != 1 {
			t.Errorf("source %q wrote outside of the folder", id)
		}
	})
}
