package fleet

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

func TestTheFormerReleaseStopsOnceTheClusterVersionHasIncreased(t *testing.T) {
	tier.Long(t, tier.Fleet)
	release := releases.Doorward(t, "55d7e3cf")
	t.Parallel()
	s := openFilled(t, release, 16, 0)
	for node := range 3 {
		s.must(s.ReplaceNode(t.Context(), node, binary(t, "doorward")))
	}
	raised := fmt.Sprint("cluster version ", wire.FeatureLevel)
	until(t, func() error {
		if status, err := s.Doorward(t.Context(), 2, "cluster", "status"); !strings.Contains(status, raised) {
			return fmt.Errorf("%s: %v", status, err)
		}
		return nil
	})
	s.must(s.StopNode(2))

	// Offline runs the program with which the fleet began.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	out, err := s.Offline(ctx, 2, "server")
	if ctx.Err() != nil || !strings.Contains(fmt.Sprint(out, err), raised) {
		t.Errorf("the former release has not stopped at the new version: %v\n%s", err, out)
	}
	s.must(s.StartNode(t.Context(), 2))
	_, err = s.Doorward(t.Context(), 2, "user", "create", "upgraded-again")
	s.must(err)
}
