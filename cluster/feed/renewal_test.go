package feed

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// startFollowing follows until the end of a test in a bubble.
func (w *world) startFollowing(t *testing.T, r *replica, complete iam.Day) {
	var from wire.Position
	if r.view != nil {
		from = wire.PositionOf(r.view)
	}
	go w.Feed.follow(t.Context(), from, complete, inProcess{w.Feed, w.followers.join(Follower{Name: "s1"}), r.take})
	synctest.Wait()
}

// listKeys returns the access key and the day of the month of each signing key for one region.
func (r *replica) listKeys() (all []string) {
	for _, k := range r.got() {
		if k.Scope.Region == "us-east-1" {
			all = append(all, string(k.AccessKey)+" "+k.Scope.Date[6:])
		}
	}
	return all
}

func TestUsableCredentialsGetTheKeysOfTodayAndTomorrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t, 0), &replica{t: t}
		session := func(id iam.AccessKeyID, expires time.Time) iam.Change {
			return iam.Change{Session: &iam.Session{Key: id, Secret: iam.Sealed("sealed " + id), Expires: iam.At(expires)}}
		}
		used, disabled, expired, root := key("used", "s"), key("disabled", "s"), key("expired", "s"), key("root", "s")
		used.AccessKey.LastUsed = iam.At(noon.AddDate(0, 0, -6))
		disabled.AccessKey.Status = iam.Inactive
		expired.AccessKey.Expires = iam.At(noon)
		root.AccessKey.Owner = iam.Ref{Account: iam.FirstAccount, Kind: iam.KindRoot}
		w.step(key("idle", "s"), used, disabled, expired, root, session("session", noon.Add(time.Hour)), session("over", noon))
		w.startFollowing(t, r, 0)
		want := []string{"used 04", "used 05", "session 04", "session 05", "idle 04", "idle 05"}
		for _, now := range []time.Time{noon.Add(12*time.Hour - time.Second), noon.Add(12 * time.Hour)} {
			w.now.Store(now.UnixNano())
			time.Sleep(3 * clockInterval)
			if got := r.listKeys(); !slices.Equal(got, want) {
				t.Errorf("at %v: %q, want %q", now, got, want)
			}
			want = append(want, "used 06", "idle 06")
		}
	})
}

func TestAFollowerThatReturnsGetsOnlyTheMissingDays(t *testing.T) {
	today := iam.At(noon).Day()
	for name, row := range map[string]struct {
		complete      iam.Day
		needsSnapshot bool
		want          []string
	}{
		"it has all keys":         {today + 1, false, nil},
		"it has missed midnight":  {today, false, []string{"a 05"}},
		"it has restarted":        {0, false, []string{"a 04", "a 05"}},
		"a snapshot drops keys":   {today + 1, true, []string{"a 04", "a 05"}},
		"a clock was a year fast": {today + 365, false, []string{"a 04", "a 05"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, r := newWorld(t, 0), &replica{t: t}
			w.step(key("a", "s"))
			if !row.needsSnapshot {
				r.view = w.view.Load()
			}
			w.startFollowing(t, r, row.complete)
			if got := r.listKeys(); !slices.Equal(got, row.want) {
				t.Errorf("%s: %q, want %q", name, got, row.want)
			}
		})
	}
}

func TestASecretThatIsReplacedDuringARenewalGetsNoKeyAndCostsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := newWorld(t, 0), &replica{t: t}
		const count = 3 * renewalBatch
		for n := range count {
			w.step(key(iam.AccessKeyID(fmt.Sprint("AKIA", n)), "former"))
		}
		w.deriving <- struct{}{} // the renewal has its view, and waits
		w.startFollowing(t, r, 0)
		w.step(key("AKIA7", "next"))
		synctest.Wait()
		<-w.deriving
		synctest.Wait()
		for _, k := range r.got() {
			if k.AccessKey == "AKIA7" && k != derive("AKIA7", "next", k.Scope) {
				t.Errorf("the former secret has a key for %v", k.Scope)
			}
		}
		if got := len(r.listKeys()); got != 2*count {
			t.Errorf("%d keys, want %d", got, 2*count)
		}
	})
}

func TestNoKeyPrecedesTheStepOfItsSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		w.step(key("ann", "of the first owner"))
		r := &replica{t: t, view: w.view.Load()}
		w.view.Store(r.view.Apply(r.view.Index()+1, []iam.Change{key("ann", "of the next owner")})) // a view is published before its step
		w.startFollowing(t, r, 0)
		if got := r.listKeys(); len(got) > 0 {
			t.Errorf("the follower has %q", got)
		}
	})
}
