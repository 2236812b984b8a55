package used

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/doorward/doorward/internal/glob"
)

const (
	// restarts is how often each kind of restart is timed. The shortest counts.
	restarts = 2
	// maxChangesToSnapshot ends the measurement of a node that takes no snapshot.
	maxChangesToSnapshot = 60_000
)

// restartWithUsage stops the node, adds its usage, and starts it again.
func (r *run) restartWithUsage() (err error) {
	if r.Building, err = r.store.Usage(0); err != nil {
		return err
	}
	_, err = r.restart(r.addUsage)
	return err
}

// restart stops the node, calls meanwhile, and returns how long the node then takes until it is ready.
func (r *run) restart(meanwhile func() error) (time.Duration, error) {
	if err := errors.Join(r.store.StopNode(0), meanwhile()); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := r.store.StartNode(r.ctx, 0); err != nil {
		return 0, err
	}
	err := r.store.AwaitReady(r.ctx, 0)
	return time.Since(began), err
}

// measureRestarts has one client make changes until the node takes a snapshot. It times a restart with that snapshot, which only
// loads the state, and one without it, which also replays as much of the log as the node lets accumulate.
func (r *run) measureRestarts() (err error) {
	if err := errors.Join(r.stopOthers(), r.store.RemoveSidecar()); err != nil {
		return err
	}
	old := r.snapshotsOtherThan(nil)
	for n := 0; len(r.snapshotsOtherThan(old)) == 0; n++ {
		if n == maxChangesToSnapshot {
			return fmt.Errorf("the node took no snapshot during %d changes", n)
		}
		if err := r.changeUser(r.ctx, r.size.Changes+n); err != nil {
			return err
		}
	}
	if r.Loading, err = r.shortestRestart(func() error { return nil }); err != nil {
		return err
	}
	r.Restart, err = r.shortestRestart(func() (err error) {
		for _, dir := range r.snapshotsOtherThan(old) {
			err = errors.Join(err, os.RemoveAll(dir))
		}
		return err
	})
	return err
}

func (r *run) shortestRestart(meanwhile func() error) (_ time.Duration, err error) {
	took := make([]time.Duration, restarts)
	for i := range took {
		if took[i], err = r.restart(meanwhile); err != nil {
			return 0, err
		}
	}
	return slices.Min(took), nil
}

// snapshotsOtherThan returns the directories of the node's complete snapshots, except those in old.
func (r *run) snapshotsOtherThan(old []string) []string {
	all, _ := glob.In(r.store.DataDir(0), "snapshots/*[0-9]") // the pattern is valid
	return slices.DeleteFunc(all, func(dir string) bool { return slices.Contains(old, dir) })
}
