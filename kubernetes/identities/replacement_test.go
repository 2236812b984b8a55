package identities

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

const day = 24 * time.Hour

func (w *world) setKeyMaxAge(age time.Duration) {
	w.Helper()
	settings, err := client.Get(w.Context(), w.root, v1.GetSettings)
	if err != nil {
		w.Fatal(err)
	}
	settings.KeyMaxAge = uint32(age.Seconds())
	if _, err := client.Change(w.Context(), w.root, v1.UpdateSettings, settings); err != nil {
		w.Fatal(err)
	}
}

// currentKey returns the ID and the creation time of the key in the Secret app.
func (w *world) currentKey() (id string, created time.Time) {
	w.Helper()
	id = w.secret("app")[idEntry]
	keys, err := w.root.ListAccessKeys(w.Context(), "key_app")
	if err != nil {
		w.Fatal(err)
	}
	for _, key := range keys {
		if string(key.ID) == id {
			created, _ = time.Parse(time.RFC3339, key.Created)
		}
	}
	if created.IsZero() {
		w.Fatalf("the store does not have the key %s: %+v", id, keys)
	}
	return id, created
}

func TestWhenAKeyIsReplaced(t *testing.T) {
	for name, row := range map[string]struct {
		maxAge, rotateEvery, expires time.Duration
		lastAge                      time.Duration // at which the key is still in the Secret
		isReplaced                   bool          // a second later
	}{
		"nothing limits the key":              {lastAge: 4000 * day},
		"expires alone replaces nothing":      {expires: 10 * day, lastAge: 10*day - time.Hour},
		"rotateEvery alone":                   {rotateEvery: 30 * day, lastAge: 30*day - time.Second, isReplaced: true},
		"rotateEvery before expires":          {rotateEvery: 30 * day, expires: 60 * day, lastAge: 30*day - time.Second, isReplaced: true},
		"key_max_age alone":                   {maxAge: 90 * day, lastAge: 90*day - 25*time.Hour - time.Second, isReplaced: true},
		"a short key_max_age":                 {maxAge: 30 * time.Hour, lastAge: 15*time.Hour - time.Second, isReplaced: true},
		"rotateEvery before key_max_age":      {maxAge: 90 * day, rotateEvery: 30 * day, lastAge: 30*day - time.Second, isReplaced: true},
		"rotateEvery equal to key_max_age":    {maxAge: 30 * day, rotateEvery: 30 * day, lastAge: 30*day - 25*time.Hour - time.Second, isReplaced: true},
		"key_max_age before rotateEvery":      {maxAge: 10 * day, rotateEvery: 30 * day, lastAge: 10*day - 25*time.Hour - time.Second, isReplaced: true},
		"expires before key_max_age":          {maxAge: 90 * day, expires: 10 * day, lastAge: 10*day - time.Hour},
		"key_max_age before expires":          {maxAge: 90 * day, expires: 400 * day, lastAge: 90*day - 25*time.Hour - time.Second, isReplaced: true},
		"rotateEvery before the other limits": {maxAge: 90 * day, rotateEvery: 30 * day, expires: 400 * day, lastAge: 30*day - time.Second, isReplaced: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), time.Now()
			w.setKeyMaxAge(row.maxAge)
			spec := fmt.Sprintf("bucket: photos, access: [read], rotateEvery: %s", row.rotateEvery)
			if row.expires != 0 {
				spec += fmt.Sprintf(", expires: %q", now.Add(row.expires).Format(time.RFC3339))
			}
			w.add("photos", "accesskeys app {"+spec+"}")
			w.apply("photos", now)
			first, created := w.currentKey()
			before := w.expirations()
			w.apply("photos", now)
			w.apply("photos", created.Add(row.lastAge))
			if after := w.expirations(); !maps.Equal(before, after) {
				t.Fatalf("too early, the keys %v have become %v", before, after)
			}

			due := created.Add(row.lastAge + time.Second)
			w.apply("photos", due)
			w.wantReady("photos", "accesskeys", "app", "True Applied")
			w.wantWorks("app", true)
			if second, _ := w.currentKey(); (second != first) != row.isReplaced {
				t.Fatalf("the key was replaced: %v, want %v", second != first, row.isReplaced)
			}
			if !row.isReplaced {
				return
			}
			want := due.Add(Overlap)
			if limit := created.Add(row.maxAge); row.maxAge != 0 && limit.Before(want) {
				want = limit
			}
			if got := w.expirations()[first]; got != want.Format(time.RFC3339) {
				t.Errorf("the replaced key expires at %q, want %s", got, want)
			}
		})
	}
}

func TestExpiredKeysMakeRoomForANewKey(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.setKeyMaxAge(10 * time.Hour)
	w.add("photos", "accesskeys app {bucket: photos, access: [read]}")
	seen := map[string]bool{}
	for _, age := range []time.Duration{0, 6 * time.Hour, 12 * time.Hour} {
		w.apply("photos", now.Add(age))
		w.wantReady("photos", "accesskeys", "app", "True Applied")
		id, _ := w.currentKey()
		if seen[id] {
			t.Errorf("after %s, the key was not replaced", age)
		}
		seen[id] = true
	}
}

// Its deletion would make the controller create a working key.
func TestADisabledKeyStaysAfterItHasExpired(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.setKeyMaxAge(90 * day)
	w.add("photos", "accesskeys app {bucket: photos, access: [read]}")
	w.apply("photos", now)
	id, _ := w.currentKey()
	if _, err := w.root.UpdateAccessKey(t.Context(), "key_app", iam.AccessKeyID(id), iam.Inactive); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		w.apply("photos", now.Add(100*day))
		w.wantWorks("app", false)
		w.wantReady("photos", "accesskeys", "app", "was disabled")
	}
}

func TestRaisingKeyMaxAgeExtendsNoReplacedKey(t *testing.T) {
	w, now := newWorld(t), time.Now()
	w.setKeyMaxAge(10 * time.Hour)
	w.add("photos", "accesskeys app {bucket: photos, access: [read]}")
	w.apply("photos", now)
	first, _ := w.currentKey()
	due := now.Add(6 * time.Hour)
	w.apply("photos", due)
	w.setKeyMaxAge(0)
	if got, want := w.expirations()[first], due.Add(Overlap).UTC().Format(time.RFC3339); got != want {
		t.Errorf("the replaced key expires at %q, want %s", got, want)
	}
}
