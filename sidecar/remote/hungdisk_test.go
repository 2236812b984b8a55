package remote

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

func TestASidecarWithAHungDiskReconnectsAndReportsButConfirmsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t, "a")
		disk := make(chan error)
		defer close(disk)
		var writes atomic.Int32
		f.config.Settle = func() error {
			writes.Add(1)
			return <-disk
		}
		f.config.Report = func() wire.Progress { return wire.Progress{Status: &iam.SidecarStatus{Warning: "disk"}} }
		go func() {
			for range 2 {
				_ = f.Follow(t.Context(), wire.Position{Index: 4}, discard)
			}
		}()
		n := <-f.nodes
		hear[wire.Subscribe](n)
		n.say(wire.History{Continues: true})
		synctest.Wait()
		n.conn.Close()

		n = <-f.nodes
		defer n.conn.Close()
		hear[wire.Subscribe](n)
		time.Sleep(time.Second)
		n.say(wire.Delta{Prev: 4, Index: 5})
		synctest.Wait()
		if writes.Load() != 1 {
			t.Errorf("%d writes overlap", writes.Load())
		}
		disk <- nil // this write began before the change
		if p := hear[wire.Progress](n); p.Index != 0 || p.Status == nil {
			t.Errorf("the report is %+v, want a status without an index", p)
		}
		disk <- nil
		if p := hear[wire.Progress](n); p.Index != 5 {
			t.Errorf("after the write, the report is %+v", p)
		}
	})
}
