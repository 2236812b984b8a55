package accesslog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// listedKeys counts the keys of events that listings return.
type listedKeys struct {
	*world
	keys int
}

func (l *listedKeys) List(ctx context.Context, prefix string, folders bool) ([]string, error) {
	keys, err := l.world.List(ctx, prefix, folders)
	if strings.HasPrefix(prefix, accountPrefix) {
		l.keys += len(keys)
	}
	return keys, err
}

// writeDays stores an object for each event, and returns the keys.
func (w *world) writeDays(t *testing.T, l *Log, name string, days, perDay int) (keys []string) {
	for day := range days {
		w.pass(24 * time.Hour)
		for n := range perDay {
			keys = append(keys, fmt.Sprint(name, day, "-", n))
			w.write(l, keys[len(keys)-1])
			mustFlush(t, l)
		}
	}
	return keys
}

func TestCatchingUpListsOneDayForEachPage(t *testing.T) {
	t.Parallel()
	const days, perDay = 10, 20
	w := newWorld()
	a := w.start("a", defaultLimits)
	old := w.writeDays(t, a, "old", days, perDay)
	f := startFollower(t, a, 5)
	size := len(f.query.After)
	want := w.writeDays(t, a, "new", days, perDay)
	bucket := &listedKeys{world: w}
	a.objects = bucket
	pages := 1
	for ; f.poll(a); pages++ {
		if pages <= 10 { // the account stays busy, and its uploads are slow
			want = append(want, fmt.Sprint("slow", pages))
			a.Record(requestOf(physics, v1.EventWrite, want[len(want)-1], w.pass(time.Second).Add(-15*24*time.Hour)))
			mustFlush(t, a)
		}
		if len(f.query.After) > size+200 {
			t.Fatalf("the cursor has grown from %d to %d bytes", size, len(f.query.After))
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(f.keys)), slices.Sorted(slices.Values(want))) || len(f.gaps) > 0 {
		t.Errorf("the keys %q, and the gaps %+v", f.keys, f.gaps)
	}
	const catchUps = 2 // with the days, and then with the slow uploads
	if most := (catchUps+1)*(len(old)+len(want)) + pages*(perDay+10); bucket.keys > most {
		t.Errorf("%d pages have listed %d keys, want at most %d", pages, bucket.keys, most)
	}
}

func TestBufferedEventsNeedOneListing(t *testing.T) {
	t.Parallel()
	w := newWorld()
	a := w.start("a", defaultLimits)
	f := startFollower(t, a, 1)
	w.write(a, "stored")
	mustFlush(t, a)
	for range 20 {
		w.write(a, "buffered")
	}
	f.query.Limit = 2
	bucket := &counted{world: w}
	a.objects = bucket
	f.want(a, "all pages", "stored"+strings.Repeat(" buffered", 20))
	if got, want := int(bucket.listings.Load()), len(f.query.Types)+1; got != want {
		t.Errorf("%d listings of all dates, want one for each of %d types", got, want)
	}
}

func TestABacklogOfManyDaysFitsIntoTheCursor(t *testing.T) {
	t.Parallel()
	w := newWorld()
	a := w.start("a", defaultLimits)
	f := startFollower(t, a, 10)
	want := w.writeDays(t, a, "new", 2*maxBacklog, 1)
	f.poll(a)
	at, err := parseCursor(f.query.After, fmt.Sprint(physics, slices.Sorted(slices.Values(f.query.Types))))
	if err != nil || len(at.progressOf(writerOf(a.instance)).Unread) != maxBacklog {
		t.Fatalf("the cursor is %+v: %v", at, err)
	}
	f.want(a, "all days", strings.Join(want, " "))
}

func TestDaysThatExpireInABacklogAreAGap(t *testing.T) {
	t.Parallel()
	w := newWorld()
	a := w.start("a", defaultLimits)
	f := startFollower(t, a, 1)
	w.writeDays(t, a, "new", 3, 1)
	f.poll(a)
	w.pass(40 * 24 * time.Hour)
	if err := a.Expire(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.catchUp(a)
	if len(f.keys) != 1 || len(f.gaps) == 0 || f.gaps[0].Reason != v1.GapExpired {
		t.Errorf("the keys %q, and the gaps %+v", f.keys, f.gaps)
	}
}

func TestACursorNamesOnlyDates(t *testing.T) {
	t.Parallel()
	for date, isValid := range map[string]bool{"2026-12-01": true, "2026-12-01/../../../account=222222222222": false, "": false} {
		text := (&cursor{Scope: "scope", Writers: map[string]*progress{"A": {Unread: map[string]int64{date: 1}}}}).encode()
		if _, err := parseCursor(text, "scope"); (err == nil) != isValid {
			t.Errorf("%q: %v", date, err)
		}
	}
}
