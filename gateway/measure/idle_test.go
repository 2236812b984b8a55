package measure

import (
	"fmt"
	"net/url"
	"testing"
	"time"
)

// newSite returns 30 buckets that have been measured once. Each listing takes the same time.
func newSite(t *testing.T, prefix string, took time.Duration) *world {
	pages := map[string]int{}
	for n := range 30 {
		pages[fmt.Sprint(prefix, n)] = 1
	}
	w := newWorld(t, pages, Config{Idle: new(IdleBuckets)})
	w.quota.maxWorkers = 1 // workers would advance each other's clock
	w.intercept = func(_, _ string, query url.Values) (string, error) {
		if query.Has("list-type") {
			w.advance(took)
		}
		return "", nil
	}
	w.poll(1)
	clear(w.reports)
	return w
}

func TestIdleBucketsShareOneBudget(t *testing.T) {
	const took = 300 * time.Millisecond
	for prefix, budget := range map[string]float64{"limited": 0.05, "shown": 0.01} {
		w := newSite(t, prefix, took)
		began := w.now
		w.poll(2000)
		var busy time.Duration
		for _, count := range w.reports {
			busy += time.Duration(count) * took
		}
		if share := busy.Seconds() / w.now.Sub(began).Seconds(); share > 1.1*budget || share < 0.9*budget || len(w.reports) != len(w.pages) {
			t.Errorf("%s: listing %d buckets took %.3f of the time, want %.2f", prefix, len(w.reports), share, budget)
		}
	}
}

func TestABucketWithAQuotaHasItsOwnBudgetWhileItIsInUse(t *testing.T) {
	w := newSite(t, "limited", 300*time.Millisecond)
	w.percents = map[string]uint16{"limited0": nearlyFull, "limited1": nearlyFull - 1}
	w.config.Idle.Remove("limited2")
	w.config.Idle.Remove("limited3")
	list := w.intercept
	w.intercept = func(bucket, key string, query url.Values) (string, error) {
		if bucket == "limited3" { // the listing may miss this write
			w.config.Idle.Remove(bucket)
		}
		return list(bucket, key, query)
	}
	w.poll(5)
	if got, want := fmt.Sprint(w.reports), "map[limited0:5 limited2:1 limited3:5]"; got != want {
		t.Errorf("measurements %s, want %s", got, want)
	}
}

func TestAnIdleBucketIsMeasuredEveryDay(t *testing.T) {
	w := newSite(t, "shown", 10*time.Minute)
	w.advance(maxPause)
	w.poll(1)
	if len(w.reports) != len(w.pages) {
		t.Errorf("measurements %v", w.reports)
	}
}

func TestADeletedBucketIsForgotten(t *testing.T) {
	w := newSite(t, "limited", 0)
	delete(w.pages, "limited0")
	w.poll(1)
	if got := len(w.config.Idle.names); got != len(w.pages) {
		t.Errorf("%d idle buckets of %d", got, len(w.pages))
	}
}
