package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func TestALeaderWhoseLargePacketsAreLostStepsDown(t *testing.T) {
	tier.CI(t)
	large := createUser("large").(iam.CreateUser)
	large.User.Inline = []iam.InlinePolicy{{Name: "p", Document: strings.Repeat(" ", 2000) + "{}"}}
	for name, row := range map[string]struct {
		limit int
		write bool
	}{"an entry is lost": {1400, true}, "requests are lost": {200, false}} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, ownTLS, func(t *testing.T, w *World) {
				old := w.Leader()
				time.Sleep(5 * time.Second)
				w.net.LimitPackets(old.host, row.limit)
				if row.write {
					go old.Do(t.Context(), large) // ends with its timeout
				}
				w.Await("the leader steps down", 10*time.Second, func() bool { return old.Status().Log.Role != "Leader" })
				time.Sleep(3 * time.Second)
				next := w.Leader()
				for _, n := range w.Others(old) {
					n.MustCreate("at-" + n.host)
				}
				time.Sleep(time.Minute)
				if next == old || w.Leader() != next {
					t.Errorf("%s led, then %s, and now %s", old.host, next.host, w.Leader().host)
				}
			})
		})
	}
}
