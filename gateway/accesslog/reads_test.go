package accesslog

import (
	"encoding/base64"
	"slices"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// readOf returns a read that a current sidecar has allowed.
func readOf(account iam.AccountID, key string, at time.Time, setting protocol.ReadLog) *Request {
	r := requestOf(account, v1.EventRead, key, at)
	r.Decision.ReadLog, r.Decision.HasReadLogs = setting, true
	return r
}

func TestTheSettingOfABucketSelectsItsReads(t *testing.T) {
	t.Parallel()
	w, on := newWorld(), protocol.ReadLog{IsOn: true}
	l := w.startWith(Config{Gateway: "a"}, defaultLimits)
	l.Record(readOf(physics, "on", w.pass(time.Second), on))
	l.Record(readOf(physics, "off", w.pass(time.Second), protocol.ReadLog{}))
	for _, source := range []string{"logged", "unlogged"} {
		r := requestOf(chemistry, v1.EventWrite, "copy", w.pass(time.Second))
		r.Decision.CopySource, r.Decision.SourceAccount = "source/"+source, physics
		r.Decision.SourceReadLog.IsOn, r.Decision.ReadLog.IsOn = source == "logged", source != "logged"
		l.Record(r)
	}
	mustFlush(t, l)
	if events, _ := searchAll(t, l, everything(physics, 10)); !slices.Equal(keysOf(events), []string{"logged", "on"}) {
		t.Errorf("the log has %q", keysOf(events))
	}
}

func TestAReadThatIsNotLoggedAllocatesNothing(t *testing.T) {
	w := newWorld()
	l, r := w.startWith(Config{Gateway: "a", Reads: []string{"other"}}, defaultLimits), readOf(physics, "a", w.now, protocol.ReadLog{})
	if n := testing.AllocsPerRun(100, func() { l.Record(r) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestReadsAreCompleteOnceEveryGatewayHasTheSetting(t *testing.T) {
	t.Parallel()
	w := newWorld()
	start := func(name string, reads ...string) *Log {
		return w.startWith(Config{Gateway: name, Reads: reads}, defaultLimits)
	}
	current, behind := start("current"), start("old-sidecar")
	mustStop(t, start("listed", "photos"))
	w.objects["stopped/OLD.json"] = []byte(`{"gateway":"old","started":"2026-12-01T22:00:00Z","stored_to":"2026-12-02T06:00:00Z"}`)
	w.pass(5 * time.Hour)
	late := start("late")
	behind.Record(requestOf(physics, v1.EventRead, "missed", w.pass(time.Hour)))
	behind.Record(readOf(physics, "found", w.pass(time.Hour), protocol.ReadLog{IsOn: true}))
	mustStop(t, behind)
	mustStop(t, late)

	q := everything(physics, 10)
	q.Bucket, q.ReadsSince, q.ReadsComplete = "photos", "2026-12-02T00:00:00Z", "2026-12-02T01:00:00Z"
	page, err := current.Search(t.Context(), q)
	if err != nil || !page.Reads || page.ReadsSince != q.ReadsSince {
		t.Fatalf("%+v, %v", page, err)
	}
	want := []string{
		"reads-not-logged current 2026-12-01T22 2026-12-02T01",
		"reads-not-logged old 2026-12-01T22 2026-12-02T06",
		"reads-not-logged old-sidecar 2026-12-01T22 2026-12-02T04",
	}
	if got := slices.Sorted(slices.Values(listGaps(page.Gaps))); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	q.Since = "2026-12-02T07:00:00Z"
	if _, gaps := searchAll(t, current, q); len(gaps) > 0 {
		t.Errorf("a later period has the gaps %q", listGaps(gaps))
	}
}

func TestASearchHasAGapAfterTheLoggingOfReadsHasEnded(t *testing.T) {
	t.Parallel()
	w := newWorld()
	start := func(name string, reads ...string) *Log {
		return w.startWith(Config{Gateway: name, Reads: reads}, defaultLimits)
	}
	current, early, listed := start("current"), start("early"), start("listed", "photos")
	w.pass(4 * time.Hour)
	mustStop(t, early)
	w.pass(4 * time.Hour)
	late := start("late")
	w.pass(time.Hour)
	mustStop(t, late)
	mustStop(t, listed)

	q := everything(physics, 10)
	q.Bucket, q.Since = "photos", "2026-12-02T01:30:00Z"
	q.ReadsSince, q.ReadsComplete, q.ReadsUntil = "2026-12-02T00:00:00Z", "2026-12-02T01:00:00Z", "2026-12-02T04:00:00Z"
	page, err := current.Search(t.Context(), q)
	if err != nil || page.Reads || page.ReadsSince != "" {
		t.Fatalf("%+v, %v", page, err)
	}
	want := []string{"reads-not-logged current 2026-12-02T04", "reads-not-logged late 2026-12-02T06 2026-12-02T07"}
	if got := slices.Sorted(slices.Values(listGaps(page.Gaps))); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	q.Until = "2026-12-02T03:00:00Z"
	if _, gaps := searchAll(t, current, q); len(gaps) > 0 {
		t.Errorf("a period in which the logging was on has the gaps %q", listGaps(gaps))
	}
}

func TestOnlyOptionalReadsHaveABudget(t *testing.T) {
	t.Parallel()
	const reads = 5000 // about 8 MB when compressed
	for name, row := range map[string]struct {
		listed    []string
		quota     uint64
		isLimited bool
	}{
		"an account with a quota":      {nil, minBudget, true},
		"an account without one":       {nil, 0, false},
		"a bucket in access_log.reads": {[]string{"photos"}, minBudget, false},
	} {
		f := newFlooder()
		f.log.config.Reads = row.listed
		read := func() {
			key := make([]byte, 1500)
			_, _ = f.random.Read(key) // it cannot fail
			f.log.Record(readOf(physics, base64.URLEncoding.EncodeToString(key), f.now, protocol.ReadLog{IsOn: true, Quota: row.quota}))
			f.log.compressSealed()
		}
		for range reads {
			read()
		}
		mustFlush(t, f.log)
		if _, ok := f.begin(physics, v1.EventWrite, row.quota); !ok {
			t.Errorf("%s: reads have used up the budget of changes", name)
		}
		size := f.measure()
		f.pass(24 * time.Hour)
		read()
		events, gaps := searchAll(t, f.log, everything(physics, 2*reads))
		var counted int
		for _, gap := range gaps {
			if gap.Reason == v1.GapReadLimit {
				counted += int(gap.Events)
			}
		}
		if len(events)+counted != reads+1 || (counted > 0) != row.isLimited || (size < 6_000_000) != row.isLimited || events[0].Time != formatTime(f.now) {
			t.Errorf("%s: %d events in %d bytes, and %d counted", name, len(events), size, counted)
		}
	}
}

func TestOptionalReadsAreDroppedFirst(t *testing.T) {
	t.Parallel()
	w, on := newWorld(), protocol.ReadLog{IsOn: true}
	l := w.startWith(Config{Gateway: "a", Reads: []string{"listed"}}, limits{total: 4 << 20, batch: 64 << 10, denials: 100})
	for l.Dropped() == 0 {
		l.Record(readOf(chemistry, "flood", w.now, on))
	}
	listed := readOf(physics, "listed", w.pass(time.Second), on)
	listed.Decision.Bucket = "listed"
	l.Record(listed)
	l.Record(requestOf(physics, v1.EventDenied, "denied", w.pass(time.Second)))
	l.Record(readOf(physics, "quiet", w.pass(time.Second), on))
	if events, _ := searchAll(t, l, everything(physics, 10)); !slices.Equal(keysOf(events), []string{"quiet", "denied", "listed"}) {
		t.Errorf("after a flood of another account, the log has %q", keysOf(events))
	}
}
