package embed

import (
	"os"
	"path/filepath"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// unreportedFile exists in the state directory from the start of a process until it reaches a node. With a saved state, a process can
// serve and stop before that, and only its successor can report the gap in the access summary.
const unreportedFile = "unreported"

// markUnreported creates the file. If an earlier process has left it, markUnreported returns when that process started.
func (h *Host) markUnreported() (iam.Time, error) {
	if h.config.SnapshotKey.None {
		return 0, nil
	}
	path := filepath.Join(h.config.State, unreportedFile)
	if left, err := os.Stat(path); err == nil {
		return iam.At(left.ModTime()), nil
	} else if platform.IsFileFailure(err) {
		return 0, platform.AddDiskRemedy(err)
	}
	_ = durable.Write(path, nil) // a sidecar with a failed disk still serves
	return 0, nil
}

// markReported removes the file. If that fails, the next process reports a gap.
func (h *Host) markReported() { _ = os.Remove(filepath.Join(h.config.State, unreportedFile)) }
