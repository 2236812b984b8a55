package accesslog

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// follower is a client that follows the log of the account physics.
type follower struct {
	*testing.T
	query v1.AccessLogQuery
	keys  []string
	gaps  []v1.AccessLogGap
}

func startFollower(t *testing.T, l *Log, limit int) *follower {
	f := &follower{T: t, query: everything(physics, limit)}
	f.query.After = v1.FollowFromNow
	f.poll(l)
	return f
}

func (f *follower) poll(l *Log) (hasMore bool) {
	f.Helper()
	page, err := l.Search(f.Context(), f.query)
	if err != nil {
		f.Fatal(err)
	}
	f.keys = append(f.keys, keysOf(page.Events)...)
	f.gaps = append(f.gaps, page.Gaps...)
	f.query.After = page.Cursor
	return page.HasMore
}

func (f *follower) catchUp(l *Log) {
	f.Helper()
	for f.poll(l) {
	}
}

// want checks the keys and the reasons of gaps since its last call.
func (f *follower) want(l *Log, step, want string) {
	f.Helper()
	f.catchUp(l)
	got := f.keys
	for _, gap := range f.gaps {
		got = append(got, gap.Reason)
	}
	if strings.Join(got, " ") != want {
		f.Errorf("%s: %q, want %q", step, got, want)
	}
	f.keys, f.gaps = nil, nil
}

func (w *world) write(l *Log, key string) {
	l.Record(requestOf(physics, v1.EventWrite, key, w.pass(time.Second)))
}

// A follower polls random gateways, which flush, fail to write, stop and crash. It gets each event once, unless a crash has lost it.
func TestAFollowerRepeatsAndMissesNothing(t *testing.T) {
	t.Parallel()
	small := limits{total: defaultLimits.total, batch: 1200, denials: 1000}
	for seed := range uint64(25) {
		random, w := rand.New(rand.NewPCG(seed, 2)), newWorld()
		names, dirs := []string{"a", "b"}, []string{t.TempDir(), t.TempDir()}
		logs, journals := make([]*Log, 2), make([]*journal, 2)
		start := func(i int) {
			w.fault = noFault
			w.pass(time.Second)
			logs[i] = w.start(names[i], small)
			journals[i] = openJournal(t, logs[i], dirs[i])
		}
		start(0)
		start(1)
		f := startFollower(t, logs[0], 1+random.IntN(4))
		safe, unsaved, crashes := map[string]bool{}, []map[string]bool{{}, {}}, 0
		for n := range 200 {
			i := random.IntN(2)
			w.fault = []putFault{noFault, noFault, rejectPuts, loseResponses}[random.IntN(4)]
			switch random.IntN(16) {
			case 0:
				_ = logs[i].Flush(t.Context()) // a fault fails it
			case 1, 2:
				_ = logs[i].write(t.Context(), logs[i].storeSealed)
			case 3, 4:
				mustSave(t, journals[i])
				maps.Copy(safe, unsaved[i])
			case 5:
				crashes++
				clear(unsaved[i])
				start(i)
			case 6:
				w.fault = noFault
				if err := logs[i].write(t.Context(), logs[i].stop); err != nil {
					t.Fatal(err)
				}
				maps.Copy(safe, unsaved[i])
				start(i)
			case 7, 8, 9:
				f.poll(logs[i])
			default:
				unsaved[i][fmt.Sprint(n)] = true
				took := time.Duration(random.IntN(3)) * 30 * time.Hour
				logs[i].Record(requestOf(physics, v1.AllEventTypes[random.IntN(2)], fmt.Sprint(n), w.pass(time.Minute).Add(-took)))
				logs[i].Record(requestOf(chemistry, v1.EventWrite, "foreign", w.pass(0)))
			}
		}
		w.fault = noFault
		for i, l := range logs {
			mustFlush(t, l)
			maps.Copy(safe, unsaved[i])
		}
		f.catchUp(logs[0])
		stored, _ := searchAll(t, logs[0], everything(physics, 1000))
		for _, key := range slices.AppendSeq(keysOf(stored), maps.Keys(safe)) {
			if !slices.Contains(f.keys, key) {
				t.Errorf("seed %d: the event %s is missing", seed, key)
			}
		}
		slices.Sort(f.keys)
		if len(slices.Compact(slices.Clone(f.keys))) != len(f.keys) || slices.Contains(f.keys, "foreign") {
			t.Errorf("seed %d: repeated or foreign events in %q", seed, f.keys)
		}
		if reported := slices.DeleteFunc(f.gaps, func(g v1.AccessLogGap) bool { return g.Reason != v1.GapCrashed }); len(reported) != crashes {
			t.Errorf("seed %d: %d crashes, and the gaps %+v", seed, crashes, reported)
		}
	}
}

// counted counts the objects with events that are read, and the listings of all dates.
type counted struct {
	*world
	reads, listings atomic.Int64
}

func (c *counted) Get(ctx context.Context, key string) ([]byte, error) {
	if !strings.HasPrefix(key, statusPrefix) {
		c.reads.Add(1)
	}
	return c.world.Get(ctx, key)
}

func (c *counted) List(ctx context.Context, prefix string, folders bool) ([]string, error) {
	if strings.HasPrefix(prefix, accountPrefix) && !strings.Contains(prefix, "date=") {
		c.listings.Add(1)
	}
	return c.world.List(ctx, prefix, folders)
}

func TestFollowingAcrossGateways(t *testing.T) {
	t.Parallel()
	w := newWorld()
	a, b := w.start("a", defaultLimits), w.start("b", defaultLimits)
	w.write(a, "stored-before")
	mustFlush(t, a)
	w.write(a, "buffered-before")
	f := startFollower(t, a, 10)
	f.want(a, "the start", "")
	w.write(a, "own")
	w.write(b, "other")
	f.want(a, "this gateway's events arrive at once, and the other's are no gap", "own")
	mustFlush(t, a)
	mustFlush(t, b)
	f.want(a, "after a flush", "other")
	b.Record(requestOf(physics, v1.EventWrite, "slow", w.pass(0).Add(-72*time.Hour)))
	mustFlush(t, b)
	f.want(a, "an upload that began before the follower", "slow")

	size := len(f.query.After)
	for range 100 {
		w.write(b, "many")
		mustFlush(t, b)
	}
	f.want(a, "many batches", strings.TrimSpace(strings.Repeat("many ", 100)))
	if len(f.query.After) > size+20 {
		t.Errorf("the cursor has grown from %d to %d bytes", size, len(f.query.After))
	}
	mustFlush(t, a)
	bucket := &counted{world: w}
	a.objects = bucket
	f.want(a, "an idle poll", "")
	if bucket.reads.Load()+bucket.listings.Load() > 0 {
		t.Errorf("an idle poll reads %d objects, and lists all dates %d times", bucket.reads.Load(), bucket.listings.Load())
	}
	f.query.Prefix = "in/"
	w.write(a, "out/a")
	w.write(a, "in/a")
	f.want(a, "a filter", "in/a")
	if bucket.reads.Load() > 0 {
		t.Error("old objects were read")
	}
}

func TestAFollowerGetsEachGapOnce(t *testing.T) {
	t.Parallel()
	w := newWorld()
	w.start("a", defaultLimits)
	w.pass(time.Second)
	a := w.start("a", limits{total: 1 << 20, batch: 1 << 20, denials: 1})
	f := startFollower(t, a, 10)
	f.want(a, "an earlier crash", "")
	for range 2 {
		a.Record(requestOf(physics, v1.EventDenied, "denied", w.pass(0)))
	}
	mustFlush(t, a)
	f.want(a, "dropped events", "denied "+v1.GapDenialLimit)

	b := w.start("b", defaultLimits)
	w.pass(time.Hour)
	f.want(a, "an overdue gateway", v1.GapSilent)
	f.want(a, "the same gateway", "")
	if err := b.write(t.Context(), b.stop); err != nil {
		t.Fatal(err)
	}

	older := &batch{partition: partition{account: physics, kind: v1.EventWrite}, id: newID(), oldest: w.pass(time.Second), newest: w.pass(0)}
	w.objects[older.objectKey("old")], w.objects[stoppedPrefix+"OLDERGATEWAYYYYY.json"] = nil, []byte("{}")
	f.want(a, "an older gateway that ran between two polls", v1.GapUnnumbered)

	w.write(a, "expired")
	mustFlush(t, a)
	w.pass(40 * 24 * time.Hour)
	if err := a.Expire(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.want(a, "a pause beyond the retention", v1.GapExpired)
	w.write(a, "new")
	mustFlush(t, a)
	f.want(a, "afterwards", "new")

	f.query.Types = []string{v1.EventWrite}
	if _, err := a.Search(t.Context(), f.query); err == nil || !strings.Contains(err.Error(), "other event types") {
		t.Errorf("the cursor with other types: %v", err)
	}
}

func checkCursor(t *testing.T, text string) {
	if writer, number, ok := parseBatchID(text); ok {
		if w, n, _ := parseBatchID(formatBatchID(writer, number)); w != writer || n != number {
			t.Errorf("the ID %q changes", text)
		}
	}
	c, err := parseCursor(text, "scope")
	if err != nil {
		return
	}
	for writer := range c.Writers {
		c.progressOf(writer).advance(1)
	}
	if again, err := parseCursor(c.encode(), "scope"); err != nil || again.encode() != c.encode() {
		t.Errorf("the cursor %q changes: %v", text, err)
	}
}

var sampleCursor = (&cursor{Scope: "scope", Writers: map[string]*progress{"A": {Below: 3, Lines: map[int64]int{4: 2}}, "B": nil}}).encode()

func FuzzCursor(f *testing.F) {
	f.Add(sampleCursor)
	f.Add("ABCDEFGHn12")
	f.Fuzz(checkCursor)
}

func TestDamagedCursors(t *testing.T) {
	t.Parallel()
	if _, err := parseCursor(sampleCursor[:len(sampleCursor)/2], "scope"); err == nil {
		t.Error("half a cursor is accepted")
	}
	random := rand.New(rand.NewPCG(1, 3))
	for range 300 {
		text := []byte(sampleCursor)
		text[random.IntN(len(text))] = byte('A' + random.IntN(26))
		checkCursor(t, string(text))
	}
}

func TestPagesOfAFollowerAreBounded(t *testing.T) {
	t.Parallel()
	w := newWorld()
	a := w.start("a", defaultLimits)
	w.write(a, "before")
	mustFlush(t, a)
	bucket := &counted{world: w}
	a.objects = bucket
	f := startFollower(t, a, 2)
	if bucket.reads.Load() > 0 {
		t.Error("the start reads old objects")
	}
	for _, key := range []string{"a", "b", "c"} {
		w.write(a, key)
	}
	if !f.poll(a) || len(f.keys) != 2 {
		t.Errorf("a page of two events has %q", f.keys)
	}
	mustFlush(t, a)
	w.write(a, "d")
	mustFlush(t, a)
	w.readTime = 2 * pageTime
	if !f.poll(a) || len(f.keys) != 3 {
		t.Errorf("after a page whose time is up, the keys are %q", f.keys)
	}
	f.want(a, "all pages", "a b c d")

	a.buffer.add(physics, v1.EventWrite, w.pass(0), []byte("{}\n"))
	mustFlush(t, a)
	f.want(a, "a corrupt line", v1.GapUnreadable)
	w.fault = rejectPuts
	if _, err := w.start("b", defaultLimits).Search(t.Context(), f.query); err == nil {
		t.Error("a gateway that others do not know extends the cursor")
	}
}
