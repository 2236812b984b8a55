package replica

import (
	"path/filepath"
	"time"
)

// stallLimit is the time without a completed write after which the disk is reported as hung.
const stallLimit = 5 * time.Second

// beginWriting takes k.writing, and starts to time the disk.
func (k *keeper) beginWriting() {
	k.writing <- struct{}{}
	k.recordProgress()
}

// recordProgress restarts the time, so that a large state is no stall.
func (k *keeper) recordProgress() { k.waitingSince.Store(new(time.Now())) }

func (k *keeper) endWriting() {
	k.waitingSince.Store(nil)
	<-k.writing
}

// DescribeStall returns a message if the disk of the saved state hangs, and otherwise "".
func (r *Replica) DescribeStall() string {
	if r.keeper == nil {
		return ""
	}
	since := r.keeper.waitingSince.Load()
	if since == nil || time.Since(*since) < stallLimit {
		return ""
	}
	return "the disk of " + filepath.Dir(r.keeper.config.Path) + " has not completed a write since " + since.UTC().Format(time.RFC3339)
}
