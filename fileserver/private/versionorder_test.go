package private

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func TestVersionsKeepTheirOrderWhileTheClockJumps(t *testing.T) {
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := startVersioned(t, newLayout(t, withXattrs))
		start, null := s.clock.Now(), int(seed)
		var history []string
		for n := range 12 {
			s.clock.Set(start.Add(-time.Duration(random.IntN(4)) * day / 3))
			s.setVersioning(types.BucketVersioningStatusEnabled)
			if n == null {
				s.setVersioning(types.BucketVersioningStatusSuspended)
			}
			history = slices.Insert(history, 0, fmt.Sprint(n))
			s.put("a", history[0], "")
		}
		s.wantHistory(strings.Join(history, " "), nil)
		s.stop()
	}
}

func TestRetentionCountsFromTheClock(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	must(t, s.simple.SetDefaultRetention("COMPLIANCE", 1))
	start := s.clock.Now().Truncate(time.Second)
	for _, row := range []struct{ clock, date time.Duration }{{0, 0}, {-day, 0}, {-2 * day, -2 * day}} {
		s.clock.Set(start.Add(row.clock))
		s.put("a", "content", "")
		object, _, err := s.simple.Read("a", nil)
		must(t, err)
		if until, date := object.ObjectLockRetainUntilDate.Sub(start), object.LastModified.Sub(start); until != row.clock+day || date != row.date {
			t.Errorf("with the clock at %v, the date is %v, and the retention ends at %v", row.clock, date, until)
		}
	}
}
