//go:build linux

package healthtest

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/health/sitewide"
)

const forwardingNode = "audit.forward.url=syslog://logs"

var siteWideRows = []row{{
	name:  "a node does not forward the audit log",
	nodes: 3,
	tune:  func(c *cluster.Config) { c.SiteWideSettings = forwardingNode },
	cause: func(s *site) func() {
		restartWith := func(settings string) {
			s.stop(1)
			s.Node(1).Config().SiteWideSettings = settings
			s.start(1)
		}
		restartWith("audit.forward.url=")
		return func() { restartWith(forwardingNode) }
	},
	want: conditions{health.LogSettingsDiffer},
}, {
	name: "a further gateway inherits the retention",
	cause: func(s *site) func() {
		setRetention := func(g *gatewayHost) { g.settings = "access_log.keep_days=400" }
		s.gateways[0].reconfigure(setRetention)
		second := s.newGateway("second")
		second.settings = "access_log.keep_days="
		second.start()
		return func() { second.reconfigure(setRetention) }
	},
	want: conditions{health.SettingsDiffer},
}}

func TestANewGatewayReadsOnlyTheSettingsOfGateways(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1, func(c *cluster.Config) { c.SiteWideSettings = forwardingNode })
		s.gateways[0].reconfigure(func(g *gatewayHost) { g.settings = "access_log.reads=x" })
		second := s.newGateway("second")
		second.start()
		member := enrol.Config{Dir: second.member.State, Carrier: second.member.Carrier, Addresses: func() []string { return second.member.Nodes }}
		s.await("the settings", time.Minute, func() error {
			got, err := enrol.ListSettings(t.Context(), member)
			if !slices.Equal(got, []sitewide.Report{{Host: "gateway", Values: "access_log.reads=x"}}) {
				return fmt.Errorf("got %v, %v", got, err)
			}
			return nil
		})
	})
}

func TestAGatewayStartsWhileItsConfiguredNodeIsDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 3, nil)
		s.await("the site", time.Minute, s.checkHealthy)
		g := s.gateways[0]
		g.stop()
		s.stop(0)
		g.member.SnapshotKey.None = true // so only a node can make it ready
		g.start()
		s.await("the gateway", time.Minute, g.host.Ready)
	})
}
