package feed

import (
	"cmp"
	"maps"
	"time"
)

const (
	// rejectionRetention is how long a sidecar that no longer serves stays listed after its last attempt to connect.
	rejectionRetention = time.Minute
	maxRejected        = 1024
)

// RecordRejection records a sidecar with a valid certificate whose enrolment the store lacks: it was removed, or it joined after the
// state from which the store was restored. It may serve its last state until max_staleness after the first rejection.
func (f *Feed) RecordRejection(name, enrolment string) {
	f.followers.reject(Follower{Name: name, Enrolment: enrolment})
}

func (g *followers) reject(who Follower) {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := cmp.Or(who.Enrolment, "name "+who.Name)
	earlier, known := g.rejected[key]
	if !known && len(g.rejected) >= maxRejected {
		return
	}
	who.Rejected, who.Left = true, g.now()
	who.Since = cmp.Or(earlier.Since, who.Left)
	who.Proved = who.Since
	g.rejected[key] = who
}

// listRejected returns the sidecars that were rejected recently, or may still serve.
func (f *Feed) listRejected() (all []Follower) {
	g, v, limit := f.followers, f.cfg.View(), f.MaxStaleness()
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.rejected, func(id string, r Follower) bool {
		e, known := v.Enrolment(id) // this node may have been behind
		return known && e.Used != 0 && r.TooOld == "" || g.now().Sub(r.Left) > rejectionRetention && g.now().Sub(r.Proved) > limit
	})
	for _, r := range g.rejected {
		r.Limit, r.Serves = limit, g.now().Sub(r.Proved) <= limit
		all = append(all, r)
	}
	return all
}
