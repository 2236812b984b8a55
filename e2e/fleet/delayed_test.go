package fleet

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
)

// TestAStoreThatTheReleaseHoldsBelowTheFloorIsUpgraded begins with three nodes of the previous release, which wait for a sidecar of
// the release before it.
func TestAStoreThatTheReleaseHoldsBelowTheFloorIsUpgraded(t *testing.T) {
	now, ctx := binary(t, "doorward"), t.Context()
	t.Parallel()
	s := openDelayed(t, "forgotten")
	leader, err := s.Leader(ctx, 0)
	s.must(err)
	upgraded := (leader + 1) % 3
	s.must(s.ReplaceNode(ctx, upgraded, now))
	until(t, func() error {
		_, err := s.Doorward(ctx, upgraded, "user", "create", "early")
		if err == nil || !strings.Contains(err.Error(), "upgrade the hosts that delay it") || !strings.Contains(err.Error(), "cluster transfer") {
			return fmt.Errorf("the upgraded node does not name the remedies: %w", err)
		}
		return nil
	})
	if has, err := s.snapshot(leader); err != nil || has.View.Level() >= iam.MinimumLevel {
		t.Fatalf("the store is not below the floor: %v", err)
	}

	_, err = s.Doorward(ctx, leader, "cluster", "transfer", s.Peers()[upgraded])
	s.must(err)
	until(t, func() error { return s.checkLevel(iam.MinimumLevel) })
	_, err = s.Doorward(ctx, upgraded, "user", "create", "late")
	s.must(err)

	for node := range 3 {
		if node != upgraded {
			s.must(s.ReplaceNode(ctx, node, now))
			s.run("cluster", "wait", "--voters", "3")
		}
	}
	until(t, func() error { return s.checkDelayedBy("forgotten") })
	s.must(s.checkLevel(iam.MinimumLevel))
	s.run("cluster", "token", "delete", "forgotten")
	until(t, func() error { return s.checkLevel(wire.FeatureLevel) })
}

// openDelayed has the previous release restore the archive of the release before it, with a sidecar that never connects again.
func openDelayed(t *testing.T, sidecar string) *filled {
	archives, err := filepath.Glob(fmt.Sprintf("testdata/%d-*.tar.gz", iam.MinimumLevel-1))
	if len(archives) == 0 {
		t.Fatalf("there is no archive from below the floor: %v", err)
	}
	s, _ := openArchiveWith(t, releases.Doorward(t), archives[0])
	backup, err := wire.ReadSnapshot(bytes.NewReader(s.readFile("snapshot")), state.InTurn)
	s.must(err)
	joined := iam.At(time.Now().Add(-time.Minute))
	token := &iam.Enrolment{ID: sidecar, Kind: iam.MemberSidecar, Name: sidecar, Created: joined, Used: joined}
	backup.View = backup.View.Apply(backup.View.Index(), []iam.Change{{Enrolment: token}})
	s.restore(backup)
	s.must(s.Join(t.Context(), 0, 1, 2))
	return s
}
