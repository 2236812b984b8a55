package embed

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
)

// usageFile has the usage that a process could not send to the store before its stop, as JSON.
const usageFile = "usage"

// saveUsage takes the pending usage from the stopped authorizer.
func (h *Host) saveUsage() {
	rows := h.authorizer.Usage(math.MaxInt)
	if len(rows) == 0 {
		return
	}
	text, _ := json.Marshal(rows) // numbers and strings can always be encoded
	if err := durable.Write(filepath.Join(h.config.State, usageFile), text); err != nil {
		h.config.Logger.Error("stopping without saving the usage that the store has not received", "rows", len(rows), "reason", err)
	}
}

// restoreUsage deletes the file before it queues the rows, so that a crash bills nothing twice.
func (h *Host) restoreUsage() {
	path := filepath.Join(h.config.State, usageFile)
	text, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return
	}
	if err == nil {
		err = durable.Remove(path)
	}
	var rows []iam.Usage
	if err == nil {
		err = json.Unmarshal(text, &rows)
	}
	if err != nil {
		h.config.Logger.Error("cannot restore the saved usage", "file", path, "reason", err)
		return
	}
	h.authorizer.UsageUnsent(rows)
}
