package embed

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/internal/durable"
)

// stoppedFile lists the last processes that have stopped in order with this state directory. Nodes cannot distinguish such a process
// from one that is cut off and still serves, unless its successor has the same address. A pod's successor has another.
const stoppedFile = "stopped"

// maxStopped covers several restarts within the maximum staleness, each of which may reach another node.
const maxStopped = 16

// loadStopped returns nothing for a damaged file. The nodes then report the earlier processes as disconnected.
func (h *Host) loadStopped() (instances []uint64) {
	text, err := os.ReadFile(filepath.Join(h.config.State, stoppedFile))
	if err != nil || json.Unmarshal(text, &instances) != nil {
		return nil
	}
	return instances[max(0, len(instances)-maxStopped):]
}

func (h *Host) recordStop() {
	text, _ := json.Marshal(append(h.loadStopped(), h.source.Instance())) // numbers can always be encoded
	_ = durable.Write(filepath.Join(h.config.State, stoppedFile), text)   // the cost of a failure is a warning
}
