package embed

import (
	"encoding/json"
	"path/filepath"
	"slices"

	"github.com/doorward/doorward/internal/dnscache"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/textfile"
)

// nodesFile in the state directory lets a process start while the configured nodes are down. It grants no trust: each
// connection verifies the node's certificate.
const nodesFile = "nodes"

const maxNodesFile = 1 << 20 // bytes

type savedNodes struct {
	Configured []string `json:"configured"`
	Discovered []string `json:"discovered"`
}

// loadNodes returns the nodes that an earlier process has discovered. It returns none if the configured nodes have changed since,
// because they may belong to another store. A damaged file is replaced at the next connection.
func (h *Host) loadNodes() []string {
	var saved savedNodes
	text, err := textfile.Read(filepath.Join(h.config.State, nodesFile), maxNodesFile)
	if err != nil || textfile.JSON(text, &saved) != nil || !slices.Equal(saved.Configured, h.config.Nodes) {
		return nil
	}
	return saved.Discovered
}

// rememberNodes prepares for a restart, and for a failure of DNS.
func (h *Host) rememberNodes(discovered []string) {
	if h.config.Carrier == nil {
		dnscache.Prefetch(discovered)
	}
	h.nodesWriter.Run(func() { h.saveNodes(discovered) })
}

func (h *Host) saveNodes(discovered []string) {
	text, _ := json.Marshal(savedNodes{h.config.Nodes, discovered}) // cannot fail: only strings
	if err := durable.Write(filepath.Join(h.config.State, nodesFile), text); err != nil {
		h.config.Logger.Error("cannot save the state", "reason", err)
	}
}
