package replica

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// keyWorld is a table of signing keys with its own clock and view.
type keyWorld struct {
	*keys
	now  time.Time
	view *state.View
}

func newKeyWorld(limit int, regions ...string) *keyWorld {
	w := &keyWorld{now: time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC), view: state.Empty()}
	w.keys = newKeys(nil, &Config{Keys: limit, Regions: regions, Now: func() time.Time { return w.now }}, func() *View { return &View{View: w.view} })
	return w
}

func (w *keyWorld) scope(days int, region string) wire.Scope {
	return wire.Scope{Date: w.now.AddDate(0, 0, days).Format("20060102"), Region: region, Service: "s3"}
}

func numberedID(prefix string, n int) iam.AccessKeyID {
	return iam.AccessKeyID(fmt.Sprintf("%s%016d", prefix, n))
}

func (w *keyWorld) pushAll(prefix string, count int, scope wire.Scope) {
	for n := range count {
		w.push([]wire.SigningKey{{AccessKey: numberedID(prefix, n), Scope: scope}})
	}
}

func (w *keyWorld) countHeld(prefix string, count int, scope wire.Scope) (held int) {
	for n := range count {
		if _, ok := w.held.find(numberedID(prefix, n), scope); ok {
			held++
		}
	}
	return held
}

func (w *keyWorld) passNights(nights int) {
	for range nights {
		w.now = w.now.AddDate(0, 0, 1)
		for _, region := range w.config.Regions {
			w.pushAll("AKIA", w.config.Keys, w.scope(1, region))
		}
	}
}

func TestPastDaysAndInventedRegionsShareOneLimitAndEvictNoCurrentKey(t *testing.T) {
	const limit = 300
	w := newKeyWorld(limit, "a", "b", "c")
	w.passNights(12)
	for n := range 100 {
		w.pushAll("AKIA", 2*limit, w.scope(0, fmt.Sprint("invented-", n)))
	}
	for _, region := range w.config.Regions {
		if held := w.countHeld("AKIA", limit, w.scope(0, region)) + w.countHeld("AKIA", limit, w.scope(1, region)); held != 2*limit {
			t.Errorf("region %s has %d keys for today and tomorrow", region, held)
		}
	}
	saved := 0
	err := w.save(func(f wire.Frame) error {
		batch := f.(wire.SigningKeys).Keys
		if len(batch) > keptChunk+maxOtherScopes {
			t.Errorf("%d keys were copied at once", len(batch))
		}
		w.forget("other") // replication continues during a write
		saved += len(batch)
		return nil
	})
	if err != nil || saved <= 6*limit || saved > 7*limit {
		t.Errorf("%d keys were saved: %v", saved, err)
	}
}

func TestAPastDayLastsAsLongAsAPresignedURL(t *testing.T) {
	w := newKeyWorld(300, "a")
	signed := w.scope(0, "a")
	w.pushAll("AKIA", 10, signed)
	for days, want := range []int{10, 10, 10, 10, 10, 10, 10, 10, 10, 0} {
		for n := range 1000 {
			w.pushAll("noisy", 1, w.scope(0, fmt.Sprint("invented-", n)))
		}
		if held := w.countHeld("AKIA", 10, signed); held != want {
			t.Errorf("after %d days, %d keys are left", days, held)
		}
		w.now = w.now.AddDate(0, 0, 1)
	}
}

func TestExpiredSessionsAndIdleKeysAreEvictedFirst(t *testing.T) {
	const each = 100
	w := newKeyWorld(3*each, "a")
	now, today := iam.At(w.now), w.scope(0, "a")
	var changes []iam.Change
	for n := range 10 * each {
		changes = append(changes,
			iam.Change{AccessKey: &iam.AccessKey{ID: numberedID("used yesterday", n), LastUsed: (now.Day() - 1).Time()}},
			iam.Change{AccessKey: &iam.AccessKey{ID: numberedID("used here", n)}},
			iam.Change{AccessKey: &iam.AccessKey{ID: numberedID("imported", n), Created: now}},
			iam.Change{Session: &iam.Session{Key: numberedID("session", n), Expires: now + 1}},
			iam.Change{Session: &iam.Session{Key: numberedID("expired", n), Expires: now}})
	}
	w.view = w.view.Apply(1, changes)
	inUse := []string{"used yesterday", "used here", "session"}
	for _, prefix := range inUse {
		w.pushAll(prefix, each, today)
	}
	for n := range each {
		if _, err := w.get(Impatient, numberedID("used here", n), today); err != nil {
			t.Fatal(err)
		}
	}
	w.pushAll("imported", 10*each, today)
	w.pushAll("expired", 10*each, today)
	for _, prefix := range inUse {
		if held := w.countHeld(prefix, each, today); held != each {
			t.Errorf("%s: %d of %d are left", prefix, held, each)
		}
	}
	if n := len(w.held.current); n > 3*each*9/8 {
		t.Errorf("the table has %d credentials", n)
	}
}

// changingSource has an access key change during each fetch.
type changingSource struct {
	Source
	change func()
}

func (s changingSource) SigningKey(_ context.Context, id iam.AccessKeyID, scope wire.Scope) (wire.SigningKey, error) {
	s.change()
	return wire.SigningKey{AccessKey: id, Scope: scope}, nil
}

func TestAFetchedKeyIsDroppedOnlyIfItsOwnSecretChanges(t *testing.T) {
	w := newKeyWorld(10, "a")
	w.source = changingSource{change: func() { w.forget("changed") }}
	for id, want := range map[iam.AccessKeyID]bool{"changed": false, "other": true} {
		_, err := w.get(t.Context(), id, w.scope(0, "a"))
		if _, isHeld := w.held.find(id, w.scope(0, "a")); err != nil || isHeld != want {
			t.Errorf("%s is held: %v; %v", id, isHeld, err)
		}
	}
}

// BenchmarkFullKeyTable reports the live heap of the default number of credentials, while it is largest: just after midnight.
func BenchmarkFullKeyTable(b *testing.B) {
	for _, regions := range [][]string{{"a"}, {"a", "b", "c"}} {
		b.Run(fmt.Sprint("regions=", len(regions)), func(b *testing.B) {
			w := newKeyWorld(1<<16, regions...)
			w.now = w.now.Add(12 * time.Hour)
			w.passNights(10)
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.HeapAlloc>>20), "MiB")
			runtime.KeepAlive(w)
		})
	}
}
