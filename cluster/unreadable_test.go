package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
	poll "github.com/doorward/doorward/internal/wait"
)

func TestASingleNodeRetainsItsHistoryWhenWritesFail(t *testing.T) {
	for name, restarts := range map[string]bool{"the disk recovers": false, "the node restarts": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := fast(t, t.TempDir())
			dir := filepath.Join(c.Dir, "history")
			c.History, c.ReconcileEvery = changes.New(dir, changes.Retention{}), 20*time.Millisecond
			c.History.SetFileSize(1)
			s, _ := newStore(t, c)
			s.do(t, createUser("alice"))
			var blockers []string // folders with the names that the next file can have
			for i := range iam.Index(20) {
				blockers = append(blockers, filepath.Join(dir, fmt.Sprintf("changes-%016d", s.View().Index()+i)))
				failOnError(t, os.Mkdir(blockers[i], 0o700))
			}
			s.do(t, createUser("bob"))
			poll.Until(t, "the node finds no other source", s.replica.Lost.Load)
			if err := s.raft.TakeSnapshot(t.Context()); err == nil || s.Faults().HistoryError == "" {
				t.Errorf("the snapshot returns %v, and the faults are %+v", err, s.Faults())
			}
			if restarts {
				s.stop(t)
			}
			for _, path := range blockers {
				failOnError(t, os.Remove(path))
			}
			if restarts {
				s = start(t, c)
			}
			poll.Until(t, "the write is repeated", func() bool { return s.Faults().HistoryError == "" })
			s.do(t, createUser("carol"))
			failOnError(t, s.raft.TakeSnapshot(t.Context()))
			users := ""
			for e, err := range c.History.Backward(^iam.Index(0)) {
				failOnError(t, err)
				if u := e.Changed[0].Is.User; u != nil {
					users += u.Name + " "
				}
			}
			if !strings.HasPrefix(users, "carol bob alice ") {
				t.Errorf("the history has %q", users)
			}
		})
	}
}

func failOnError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
