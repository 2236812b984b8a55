package sidecar

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
)

// TestASidecarReleasesExpiredSessions compares sessions that signed a request with sessions that did not, because the test's store
// retains every change in the same process. Each session has a policy of its own.
func TestASidecarReleasesExpiredSessions(t *testing.T) {
	tier.CI(t)
	if subprocess.Delegate(t) {
		return
	}
	const sessions = 2000
	w := newWorld(t, func(c *Config) { c.Callers = DefaultConfig().Callers })
	ann, round := w.user("ann", document(readAll)), 0
	// growth returns the bytes per session while the sessions last, and after the store has deleted them.
	growth := func(areUsed bool) (lasting, expired int64) {
		round++
		before, deletions := heap(), []iam.Change{}
		for i := range sessions {
			id := fmt.Sprintf("ASIA%d%015d", round, i)
			key := w.session(ann, id, func(s *iam.Session) {
				s.Expires = iam.At(w.now().Add(time.Second))
				s.Policies = []string{document(`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/` + id + `"}`)}
			})
			w.caughtUp(w.auth)
			if areUsed {
				w.want(w.ask(w.auth, key, http.MethodGet, "/bucket/"+id), "")
			}
			deletions = append(deletions, iam.Change{Delete: &iam.Deletion{Table: iam.TableSessions, Name: id}})
		}
		lasting = heap() - before
		w.pass(2 * time.Second)
		w.store.Write(deletions...)
		w.caughtUp(w.auth)
		heap() // runs the cleanups of compiled policies
		return lasting / sessions, (heap() - before) / sessions
	}
	growth(true) // tables reach their size
	unusedLasting, unusedExpired := growth(false)
	usedLasting, usedExpired := growth(true)
	lasting, expired := usedLasting-unusedLasting, usedExpired-unusedExpired
	t.Logf("a session that was used takes %d bytes more, and %d after it has expired", lasting, expired)
	if lasting < 1000 || expired > lasting/10 {
		t.Errorf("%d of %d bytes per session are not released", expired, lasting)
	}
}
