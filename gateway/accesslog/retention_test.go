package accesslog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	v1 "github.com/doorward/doorward/api/v1"
)

const oneDay = 24 * time.Hour

// eventAges are the ages in days of the events of [newAgedWorld].
var eventAges = []int{500, 100, 40, 20}

func newAgedWorld(t *testing.T) *world {
	w := newWorld()
	today := w.now.AddDate(0, 0, eventAges[0])
	l := w.startUnset("first")
	for _, age := range eventAges {
		w.now = today.AddDate(0, 0, -age)
		l.Record(requestOf(physics, v1.EventDelete, strconv.Itoa(age), w.now))
	}
	w.now = today
	mustStop(t, l)
	return w
}

func (w *world) startUnset(name string) *Log {
	return w.startWith(Config{Gateway: name, KeepDays: DefaultKeepDays, InheritsRetention: true}, defaultLimits)
}

func (w *world) startSet(name string, days int) *Log {
	return w.startWith(Config{Gateway: name, KeepDays: days}, defaultLimits)
}

// putOldStatus stores the status of the gateway "old" as release c620e331 writes it.
func (w *world) putOldStatus(prefix string, age time.Duration) {
	at := w.now.Add(-age).Format(time.RFC3339)
	w.objects[prefix+"old.json"] = fmt.Appendf(nil, `{"gateway":"old","address":"","stored_to":%q,"due":%[1]q,"started":%[1]q}`, at)
}

// findOldestAge returns the age of the oldest event that a search finds, or zero.
func findOldestAge(t *testing.T, l *Log) (oldest int) {
	page, err := l.Search(t.Context(), everything(physics, 10))
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range keysOf(page.Events) {
		age, _ := strconv.Atoi(key)
		oldest = max(oldest, age)
	}
	if page.Begins > formatTime(l.config.Now().AddDate(0, 0, -oldest)) {
		t.Errorf("the log claims to begin at %s, but has an event that is %d days old", page.Begins, oldest)
	}
	return oldest
}

func TestAGatewayWithoutARetentionNeverShortensIt(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		prepare func(*world)
		oldest  int
		problem string
	}{
		"no one has set it":                {func(*world) {}, 20, ""},
		"another gateway has 400 days":     {func(w *world) { w.startSet("a", 400) }, 100, ""},
		"another gateway has no limit":     {func(w *world) { w.startSet("a", 0) }, 500, ""},
		"another gateway has 7 days":       {func(w *world) { w.startSet("a", 7) }, 20, ""},
		"this host has lost its settings":  {func(w *world) { w.startSet("new", 400) }, 100, ""},
		"the record has no value":          {func(w *world) { w.objects["retention/a.json"] = []byte("{}") }, 500, "retention/a.json is corrupt"},
		"a status is corrupt":              {func(w *world) { w.objects["status/a.json"] = nil }, 500, "status/a.json is corrupt"},
		"an old gateway is running":        {func(w *world) { w.putOldStatus(statusPrefix, 0) }, 500, "gateway old is unknown"},
		"an old gateway stopped yesterday": {func(w *world) { w.putOldStatus(stoppedPrefix, oneDay) }, 500, "gateway old is unknown"},
		"an old gateway was lost long ago": {func(w *world) { w.putOldStatus(statusPrefix, 8*oneDay) }, 20, ""},
		"an old gateway was upgraded": {func(w *world) {
			w.putOldStatus(stoppedPrefix, time.Second)
			w.startUnset("old")
		}, 20, ""},
		"a gateway was rolled back": {func(w *world) {
			w.startUnset("old")
			w.pass(time.Minute)
			w.putOldStatus(statusPrefix, 0)
		}, 500, "gateway old is unknown"},
		"an upgraded gateway cannot write its record": {func(w *world) {
			w.putOldStatus(stoppedPrefix, time.Second)
			w.fault = rejectPuts
			w.startSet("old", 400)
		}, 500, "gateway old is unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newAgedWorld(t)
			row.prepare(w)
			l := w.startUnset("new")
			err := l.Expire(t.Context())
			if (err == nil) != (row.problem == "") || !strings.Contains(fmt.Sprint(err), row.problem) {
				t.Errorf("got the error %v, want %q", err, row.problem)
			}
			if got := findOldestAge(t, l); got != row.oldest {
				t.Errorf("the oldest event is %d days old, want %d", got, row.oldest)
			}
		})
	}
}

func TestARetentionThatWasSetTakesEffect(t *testing.T) {
	t.Parallel()
	w := newAgedWorld(t)
	w.startSet("a", 0)
	w.putOldStatus(statusPrefix, 0)
	l := w.startSet("b", 90)
	if err := l.Expire(t.Context()); err != nil || findOldestAge(t, l) != 40 {
		t.Errorf("the oldest event is %d days old, want 40: %v", findOldestAge(t, l), err)
	}
}

// failingReads is a bucket in which nothing under a prefix can be listed, or else read.
type failingReads struct {
	*world
	prefix    string
	failsList bool
}

func (f failingReads) Get(ctx context.Context, key string) ([]byte, error) {
	if !f.failsList && strings.HasPrefix(key, f.prefix) {
		return nil, errors.New("503")
	}
	return f.world.Get(ctx, key)
}

func (f failingReads) List(ctx context.Context, prefix string, folders bool) ([]string, error) {
	if f.failsList && prefix == f.prefix {
		return nil, errors.New("503")
	}
	return f.world.List(ctx, prefix, folders)
}

func TestNothingExpiresWhileARecordIsUnreadable(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{retentionPrefix, statusPrefix, stoppedPrefix} {
		for _, failsList := range []bool{false, true} {
			w := newAgedWorld(t)
			w.startSet("a", 400)
			l := w.startUnset("new")
			l.objects = failingReads{w, prefix, failsList}
			err := l.Expire(t.Context())
			l.objects = w
			if err == nil || findOldestAge(t, l) != 500 {
				t.Errorf("%s, listing %t: events were deleted: %v", prefix, failsList, err)
			}
		}
	}
}

func TestTheLongestOfTheLatestRetentionsIsInherited(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		latest := slices.Repeat([]int{DefaultKeepDays}, 4) // the last one is never set
		for _, n := range rapid.SliceOfN(rapid.IntRange(0, 2), 0, 6).Draw(t, "gateways") {
			latest[n] = rapid.IntRange(0, MaxKeepDays).Draw(t, "days")
			w.startSet(strconv.Itoa(n), latest[n])
		}
		want := slices.Max(latest)
		if slices.Contains(latest, 0) {
			want = 0
		}
		if got, err := w.startUnset("0").findRetention(context.Background()); err != nil || got != want {
			t.Fatalf("got %d, %v, want %d", got, err, want)
		}
	})
}

func FuzzRetention(f *testing.F) {
	for _, seed := range []string{`{"keep_days":400}`, `{"keep_days":-1}`, `{"keep_days":9223372036854775807}`, "null", ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, record []byte) {
		w := newWorld()
		w.objects["retention/a.json"] = record
		if days, _ := w.startUnset("b").findRetention(t.Context()); days != 0 && (days < DefaultKeepDays || days > MaxKeepDays) {
			t.Errorf("the retention is %d days", days)
		}
	})
}
