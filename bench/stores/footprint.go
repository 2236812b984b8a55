package stores

import (
	"fmt"

	"github.com/doorward/doorward/bench/process"
)

// DataDir returns the directory of the i-th node.
func (s *Store) DataDir(i int) string { return s.path(fmt.Sprint("node", i)) }

// SidecarUsage returns the resource usage of the sidecar that [Store.StartSidecar] started.
func (s *Store) SidecarUsage() (process.Usage, error) { return s.sidecar.Usage() }
