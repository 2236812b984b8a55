package backends

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// A released sidecar passes no comparison to its gateways.
func TestOnlyAReleasedGatewaySwitchesUnverified(t *testing.T) {
	tier.Long(t, tier.Fleet)
	t.Parallel()
	released, current := releases.Doorward(t, "c7902439"), program(t, "doorward")
	first, _ := startServer(t)
	second, _ := startServer(t)
	m := startMoveBetween(t, first, second)
	m.createTenant(t, "physics")
	m.command(t, "backend add ceph")
	for _, bucket := range []string{"papers", "photos"} {
		plant(t, first, bucket, "content")
		plant(t, second, bucket, "outdated")
		m.command(t, "bucket assign %s physics --backend main", bucket)
	}
	socket, member := filepath.Join(shortTempDir(t), "sidecar.sock"), m.newMember(t)
	startSidecar := func(build string) (stop func() error) {
		address := freeAddress(t)
		started := startListener(t, address, build, slices.Concat([]string{"sidecar", "--http", address, "--socket", socket}, member)...)
		frontend{health: "http://" + address}.awaitReady(t)
		return started.Stop
	}
	address := freeAddress(t)
	startGateway := func(build string) (stop func() error) {
		flags := []string{"gateway", "--listen", address, "--http", freeAddress(t), "--sidecar-socket", socket, "--state", t.TempDir()}
		return startListener(t, address, build, slices.Concat(flags, m.both)...).Stop
	}

	stopSidecar := startSidecar(released)
	stopGateway := startGateway(released)
	m.awaitReports(t, 2)
	m.command(t, "bucket freeze papers")
	if out := m.command(t, "bucket switch papers ceph"); !strings.Contains(out, "the copy was not verified") {
		t.Errorf("with a released gateway: %s", out)
	}

	must(t, stopGateway())
	startGateway(current)
	m.waitForStatus(t, "its sidecar is of an earlier release")
	m.command(t, "bucket freeze photos")
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph", "upgrade the sidecar")
	m.wantPlacement(t, "photos", "main true")

	must(t, stopSidecar())
	startSidecar(current)
	m.awaitComparingGateway(t)
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph", "--accept content")
}
