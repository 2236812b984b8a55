//go:build linux

package healthtest

import (
	"os"
	"path/filepath"

	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/drift"
)

// e2e/install causes these accidents with the real programs, also at a sidecar.
var driftRows = []row{{
	name:  "an upgrade does not restart a follower",
	nodes: 3,
	cause: func(s *site) func() {
		monitor, replaceBinary := s.newMonitor("the node")
		s.stop(1)
		s.Node(1).Config().FindDrift = monitor.Findings
		s.start(1)
		replaceBinary()
		return func() {
			s.stop(1)
			s.Node(1).Config().FindDrift = nil
			s.start(1)
		}
	},
	want: conditions{health.BinaryReplaced},
}, {
	name: "a gateway rejects the reload of an upgrade",
	cause: func(s *site) func() {
		monitor, replaceBinary := s.newMonitor("the gateway")
		restart := s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.FindDrift = monitor.Findings })
		replaceBinary()
		monitor.SetRejected("a reload", true)
		return restart
	},
	want:      conditions{health.BinaryReplaced, health.SettingsRejected},
	atGateway: conditions{health.BinaryReplaced, health.SettingsRejected},
}, {
	name: "an upgrade does not restart the file server",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.reportFinding("binary_replaced", "/usr/bin/doorward-s3 was replaced or removed after the file server started")
	},
	want:      conditions{health.BinaryReplaced},
	atGateway: conditions{health.BinaryReplaced},
}}

// newMonitor runs the monitor of a new binary.
func (s *site) newMonitor(subject string) (_ *drift.Monitor, replaceBinary func()) {
	binary := filepath.Join(s.t.TempDir(), "doorward")
	install := func() {
		s.must(os.WriteFile(binary+".new", nil, 0o700))
		s.must(os.Rename(binary+".new", binary))
	}
	install()
	monitor := drift.New(subject, binary)
	go monitor.Run(s.t.Context())
	return monitor, install
}
