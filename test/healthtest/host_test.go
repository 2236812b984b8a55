//go:build linux

package healthtest

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/sidecar/client"
)

var hostRows = []row{{
	name: "the only gateway is down",
	cause: func(s *site) func() {
		s.gateways[0].stop()
		return s.gateways[0].start
	},
	harm: (*site).read,
	want: conditions{health.HostDisconnected, health.NoHostServes},
}, {
	name: "a second gateway is retired",
	cause: func(s *site) func() {
		old := s.newGateway("old")
		old.start()
		time.Sleep(10 * time.Second)
		old.stop()
		return func() {
			for e := range s.Node(0).View().Enrolments() {
				if e.Name == "old" {
					s.administer("DELETE /v1/cluster/tokens/"+e.ID, nil, nil)
				}
			}
		}
	},
	want: conditions{health.HostDisconnected},
}, {
	name: "a gateway of unknown version is down while the node is upgraded",
	tune: func(c *cluster.Config) { c.Level = iam.MinimumLevel },
	cause: func(s *site) func() {
		old := s.newGateway("old")
		old.start()
		time.Sleep(10 * time.Second)
		old.stop()
		s.Node(0).Config().Level = wire.FeatureLevel
		s.restart(0)
		return func() {
			if level := s.Node(0).View().Level(); level >= wire.FeatureLevel {
				s.t.Errorf("the cluster version is already %d", level)
			}
			old.start()
			s.await("the cluster version increases", time.Minute, func() error {
				if level := s.Node(0).View().Level(); level < wire.FeatureLevel {
					return fmt.Errorf("the cluster version is %d", level)
				}
				return nil
			})
		}
	},
	want: conditions{health.HostDisconnected, health.HostDelaysUpgrade},
}, {
	name: "a gateway runs a build before the previous release",
	cause: func(s *site) func() {
		old := s.newGateway("old")
		old.start()
		time.Sleep(10 * time.Second)
		old.stop()
		conn, err := mesh.SidecarDialer(old.name, pki.FilesIn(old.member.State), old.member.Carrier)(s.t.Context(), old.member.Nodes[0])
		s.must(err)
		defer conn.Close()
		hello, err := wire.AppendFrame(nil, wire.Subscribe{Name: old.name, Version: "0.22.0", Level: iam.MinimumLevel - 1})
		s.must(err)
		_, err = conn.Write(hello)
		s.must(err)
		_, err = wire.NewFrameReader(conn).Read()
		s.must(err)
		return old.start
	},
	want: conditions{health.HostTooOld},
}, {
	name: "a gateway is cut off for longer than max_staleness",
	cause: func(s *site) func() {
		s.administer("PATCH /v1/settings", map[string]int{"max_staleness": 20}, nil)
		s.cut("gateway", s.Node(0).Host(), true)
		return s.Heal
	},
	harm:      (*site).read,
	want:      conditions{health.HostDisconnected, health.NoHostServes},
	atGateway: conditions{health.HostStale},
	unready:   []string{"gateway"},
}, {
	name: "a gateway without a saved state cannot reach the store",
	cause: func(s *site) func() {
		s.cut("gateway", s.Node(0).Host(), true)
		s.gateways[0].reconfigure(func(g *gatewayHost) { g.member.SnapshotKey = embed.SnapshotKey{None: true} })
		return s.Heal
	},
	harm:      (*site).read,
	want:      conditions{health.HostDisconnected, health.NoHostServes},
	may:       conditions{health.BucketNotMeasured},
	atGateway: conditions{health.HostLoading},
	unready:   []string{"gateway"},
}, {
	name: "a gateway joined after the restored backup",
	cause: func(s *site) func() {
		backup := s.backUp()
		late := s.newGateway("late")
		late.start()
		time.Sleep(10 * time.Second)
		s.stop(0)
		s.restore(0, backup)
		s.administer("DELETE /v1/cluster/recovery", nil, nil)
		return func() {
			late.reconfigure(func(g *gatewayHost) { g.member.Token = s.Token(iam.MemberSidecar, g.name) })
		}
	},
	harm: (*site).onboard,
	want: conditions{health.HostRejected},
}, {
	name: "the clock of a gateway is an hour behind all others",
	cause: func(s *site) func() {
		s.Node(0).SetClock(time.Hour)
		s.skew = time.Hour
		return func() {
			s.Node(0).SetClock(0)
			s.skew = 0
		}
	},
	harm: func(s *site) error {
		_, err := s.send(request{method: "GET", url: s.gateways[0].url() + "/data/report", key: s.ann, service: sigv4.S3, skew: s.skew})
		return err
	},
	want:      conditions{health.HostClockWrong},
	atGateway: conditions{health.HostClockWrong},
	unready:   []string{"gateway"},
}, {
	name: "the sidecar that a gateway uses is down",
	cause: func(s *site) func() {
		asker, err := client.New(client.Config{Socket: filepath.Join(s.t.TempDir(), "s")})
		s.must(err)
		undo := s.gateways[0].reconfigure(func(g *gatewayHost) { g.socket = new(gateway.NewSocket(asker, s.logger(g.name))) })
		return func() {
			undo()
			s.must(asker.Close())
		}
	},
	harm:      (*site).read,
	want:      conditions{health.HostDisconnected, health.NoHostServes},
	may:       conditions{health.BucketNotMeasured},
	atGateway: conditions{health.SidecarUnavailable},
	unready:   []string{"gateway"},
}, {
	name: "a gateway stops, and its sidecar runs on",
	cause: func(s *site) func() {
		g := s.gateways[0]
		authorizer := g.parts[0]
		g.parts = g.parts[1:]
		g.stop()
		s.t.Cleanup(func() { _ = authorizer.Stop() })
		return func() {
			s.must(authorizer.Stop())
			g.start()
		}
	},
	harm:       (*site).read,
	want:       conditions{health.GatewaySilent, health.NoGatewayServes},
	hasSidecar: true,
}, {
	name: "a gateway of an earlier release reports a problem",
	cause: func(s *site) func() {
		g := s.gateways[0]
		s.must(g.reporting.Stop())
		g.host.Authorizer().RecordGateway(iam.GatewayStatus{Address: "gateway:9000", Backend: "s3:7070",
			Problem: "the S3 server rejects the gateway's credentials", Warning: "the access log cannot be written: 403"})
		return func() { g.reconfigure(func(*gatewayHost) {}) }
	},
	want: conditions{health.Unrecognized, health.ServerUnusable},
}}
