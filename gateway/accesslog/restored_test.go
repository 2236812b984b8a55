package accesslog

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// restorable is a gateway with a state directory, whose bucket a test copies and restores.
type restorable struct {
	*world
	t    *testing.T
	path string
	log  *Log
	file receiptFile
}

func newRestorable(t *testing.T) *restorable {
	g := &restorable{world: newWorld(), t: t, path: filepath.Join(t.TempDir(), "receipt")}
	g.begin()
	return g
}

// begin starts a process, which reads the state directory only after it has written its status.
func (g *restorable) begin() {
	g.pass(time.Minute)
	g.log = g.start("a", defaultLimits)
	g.file = receiptFile{path: g.path, log: g.log}
	g.file.load()
}

func (g *restorable) save() {
	if err := g.file.save(); err != nil {
		g.t.Fatal(err)
	}
}

// work stores an event an hour later.
func (g *restorable) work() {
	g.log.Record(requestOf(physics, v1.EventWrite, "a", g.pass(time.Hour)))
	mustFlush(g.t, g.log)
	g.save()
}

func (g *restorable) stop() {
	mustStop(g.t, g.log)
	g.save()
}

func (g *restorable) wantGaps(situation string, l *Log, want ...string) {
	g.t.Helper()
	_, gaps := searchAll(g.t, l, everything(physics, 10))
	gaps = slices.DeleteFunc(gaps, func(gap v1.AccessLogGap) bool { return gap.Reason != v1.GapRestored })
	if got := listGaps(gaps); !slices.Equal(got, want) {
		g.t.Errorf("%s: the gaps are %q, want %q", situation, got, want)
	}
}

func TestARestoreOfTheBucketIsAGap(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(g *restorable, restore func()){
		"while the gateway runs":      func(g *restorable, restore func()) { g.work(); restore() },
		"after a restart":             func(g *restorable, restore func()) { g.stop(); g.begin(); g.work(); restore() },
		"while the gateway is down":   func(g *restorable, restore func()) { g.work(); g.stop(); restore(); g.begin() },
		"after a crash":               func(g *restorable, restore func()) { g.work(); restore(); g.begin() },
		"before a start that crashes": func(g *restorable, restore func()) { g.work(); restore(); g.begin(); g.save(); g.begin() },
		"with a lost response": func(g *restorable, restore func()) {
			g.work()
			restore()
			g.fault = loseResponses
			_ = g.log.Flush(t.Context()) // it fails
			g.fault = noFault
		},
	} {
		g := newRestorable(t)
		g.work()
		backup := maps.Clone(g.objects)
		g.work()
		g.wantGaps("before the restore", g.log)
		meanwhile(g, func() { g.objects = backup })
		const gap = "restored a 2026-12-01T23 2026-12-02T01"
		g.wantGaps(name+", before the next flush", g.log, gap)
		mustFlush(t, g.log)
		g.work()
		g.stop()
		other := g.start("b", defaultLimits)
		g.wantGaps(name, other, gap)
		if _, gaps := searchAll(t, other, everything(physics, 10)); slices.ContainsFunc(gaps, func(gap v1.AccessLogGap) bool { return gap.To == "" }) {
			t.Errorf("%s: a gap has no end: %q", name, listGaps(gaps))
		}
	}
}

func TestTheLossOfAFullBatchOrOfTheBucketIsAGap(t *testing.T) {
	t.Parallel()
	g := newRestorable(t)
	g.work()
	backup := maps.Clone(g.objects)
	g.log.buffer.limits.batch = 1
	g.log.Record(requestOf(physics, v1.EventWrite, "a", g.pass(time.Hour)))
	if err := g.log.write(t.Context(), g.log.storeEarly); err != nil {
		t.Fatal(err)
	}
	g.objects = backup
	g.wantGaps("a batch between two flushes", g.log, "restored a 2026-12-01T23 2026-12-02T00")
	clear(g.objects)
	g.wantGaps("all objects", g.log, "restored a 2026-12-01T22 2026-12-02T00")
}

func TestOrdinaryEventsAreNoRestore(t *testing.T) {
	t.Parallel()
	g := newRestorable(t)
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"a restart", func() { g.stop(); g.begin() }},
		{"a crash", g.begin},
		{"a stop that is not saved", func() { mustStop(t, g.log); g.begin() }},
		{"a lost response", func() { g.fault = loseResponses; g.pass(time.Second); _ = g.log.Flush(t.Context()); g.fault = noFault }},
		{"a move of the frozen bucket", func() {
			g.fault = rejectPuts
			moved := maps.Clone(g.objects)
			g.pass(time.Hour)
			_ = g.log.Flush(t.Context()) // it fails
			g.objects, g.fault = moved, noFault
		}},
		{"a clock that goes back", func() { g.pass(-3 * time.Hour); mustFlush(t, g.log) }},
		{"a pause beyond the retention", func() {
			g.stop()
			g.pass(40 * 24 * time.Hour)
			if err := g.start("b", defaultLimits).Expire(t.Context()); err != nil {
				t.Fatal(err)
			}
			g.begin()
		}},
	} {
		g.work()
		step.do()
		g.work()
		g.wantGaps(step.name, g.log)
	}
}

func TestARestoreWithTheStateDirectoryIsRecordedOnce(t *testing.T) {
	t.Parallel()
	g := newRestorable(t)
	g.work()
	g.stop()
	restored := g.pass(5 * time.Hour)
	g.begin()
	g.fault = rejectPuts
	if err := g.log.RecordRestore(t.Context(), restored); err == nil {
		t.Error("a gap that was not stored is reported as durable")
	}
	g.fault = noFault
	for range 2 {
		g.begin()
		if err := g.log.RecordRestore(t.Context(), restored); err != nil {
			t.Fatal(err)
		}
	}
	g.wantGaps("after three starts", g.log, "restored a 2026-12-01T23 2026-12-02T04")
	g.pass(40 * 24 * time.Hour)
	if err := g.log.Expire(t.Context()); err != nil {
		t.Fatal(err)
	}
	g.wantGaps("after the retention", g.log)
}

func TestAFollowerReportsARestoreOnce(t *testing.T) {
	t.Parallel()
	g := newRestorable(t)
	g.work()
	backup := maps.Clone(g.objects)
	f := startFollower(t, g.log, 10)
	g.work() // the follower is away, and never gets this event
	g.objects = backup
	g.work()
	f.want(g.log, "after the restore", "a restored")
	g.work()
	f.want(g.log, "later", "a")
	startFollower(t, g.log, 10).want(g.log, "a new follower", "")
}
