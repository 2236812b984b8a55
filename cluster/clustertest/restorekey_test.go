package clustertest

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"testing"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/recovery"
)

// observedCarrier calls a function before each connection.
type observedCarrier struct {
	mesh.Carrier
	beforeDial func()
}

func (c observedCarrier) Dial(ctx context.Context, address string) (net.Conn, error) {
	c.beforeDial()
	return c.Carrier.Dial(ctx, address)
}

func TestARestoreHasNoKeyOnDiskWhileItQueriesTheFormerNodes(t *testing.T) {
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		n := w.Follower()
		backup := n.backup()
		n.Stop()
		before, err := os.ReadDir(temporary)
		n.must(err)
		cfg := n.cfg
		cfg.Carrier = observedCarrier{cfg.Carrier, func() {
			if now, err := os.ReadDir(temporary); err != nil || len(now) != len(before) {
				t.Errorf("TMPDIR has %v (%v), want %v", now, err, before)
			}
		}}
		if _, _, err := cluster.CheckBackup(cfg, bytes.NewReader(backup)); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("the nodes have not accepted the key: %v", err)
		}
	})
}
