package private

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/tier"
)

func TestExpiryPausesAfterACrashOrALongStop(t *testing.T) {
	stopped := func(rest, ago time.Duration) string {
		return fmt.Sprintln(int(rest.Seconds()), time.Now().Add(-ago).Unix(), time.Now().Unix())
	}
	for name, c := range map[string]struct {
		file string
		want time.Duration
	}{
		"a restart":             {stopped(0, time.Minute), 0},
		"a crash or a snapshot": {"0 0 0\n", day},
		"a long stop":           {stopped(0, 2*time.Hour), day},
		"a stop during a pause": {stopped(2*time.Hour, day), 2 * time.Hour},
		"the operator's 0":      {"0\n", 0},
		"a damaged file":        {"x", day},
		"a huge pause":          {"9223372036854775807 0 0", day},
		"no file":               {"", day},
	} {
		dirs := newLayout(t, withXattrs)
		s := startPlain(t, dirs)
		s.putAll("a")
		s.stop()
		must(t, os.Remove(dirs.pauseFile()))
		if c.file != "" {
			must(t, os.WriteFile(dirs.pauseFile(), []byte(c.file), 0o600))
		}
		s = startWithClock(t, dirs)
		s.setRules(rule("", afterOneDay))
		s.sweepAfter(pastAllOfThem)
		if got := max(time.Until(s.files.pause.end), 0).Round(time.Hour); got != c.want || exists("bucket/a") != (c.want > 0) {
			t.Errorf("%s: the pause is %v, and the keys are %q", name, got, s.simple.List(""))
		}
	}
}

// leaveRule returns a stopped directory with the object a, which a rule deletes. It returns a time at which that is due.
func leaveRule(t *testing.T) (layout, time.Time) {
	dirs := newLayout(t, withXattrs)
	s := startPlain(t, dirs)
	s.putAll("a")
	s.setRules(rule("", afterOneDay))
	s.stop()
	return dirs, time.Now().Add(pastAllOfThem)
}

// maintain runs the background jobs for a time, and then calls check.
func maintain(t *testing.T, dirs layout, d time.Duration, check func(*Backend)) {
	files := openIn(t, dirs, durable.Off, t.Output())
	defer fileserver.Maintain(files, 0)()
	time.Sleep(d)
	check(files)
}

func TestMaintainAppliesRulesAfterADayOfRunningTime(t *testing.T) {
	tier.CI(t)
	dirs, due := leaveRule(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(due))
		for night := range 3 {
			maintain(t, dirs, 10*time.Hour, func(files *Backend) {
				if exists("bucket/a") != (night < 2) {
					t.Fatalf("before night %d, the object exists: %v", night, night == 2)
				}
				wantFinding(t, files, fileprotocol.ExpiryPaused, map[bool]string{true: "nothing expires until 20"}[night < 2])
				wantFinding(t, files, fileprotocol.ExpiryFailing, "")
			})
			time.Sleep(14 * time.Hour)
		}
	})
}

func TestTheOperatorEndsOnlyTheRunningPause(t *testing.T) {
	dirs, due := leaveRule(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(due))
		var snapshot []byte
		maintain(t, dirs, time.Minute, func(files *Backend) {
			must(t, os.WriteFile(dirs.pauseFile(), []byte("0\n"), 0o600))
			wantFinding(t, files, fileprotocol.ExpiryPaused, "")
			snapshot, _ = os.ReadFile(dirs.pauseFile())
			time.Sleep(2 * time.Hour)
			if exists("bucket/a") {
				t.Error("the object remains")
			}
		})
		must(t, os.WriteFile(dirs.pauseFile(), snapshot, 0o600))
		maintain(t, dirs, time.Minute, func(files *Backend) { wantFinding(t, files, fileprotocol.ExpiryPaused, "nothing expires") })
	})
}

func TestFrequentRestartsAreAFindingAfterTwoDays(t *testing.T) {
	tier.CI(t)
	dirs, due := leaveRule(t)
	must(t, os.WriteFile(dirs.pauseFile(), []byte("0"), 0o600))
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(due))
		for run := 1; run <= 58; run++ {
			maintain(t, dirs, 50*time.Minute, func(files *Backend) {
				if isOverdue := files.describeUnswept() != nil; isOverdue != (run == 58) {
					t.Fatalf("after %d runs, the sweep is overdue: %v", run, isOverdue)
				}
			})
		}
		maintain(t, dirs, time.Minute, func(files *Backend) {
			wantFinding(t, files, fileprotocol.ExpiryFailing, "no sweep of the bucket bucket")
			time.Sleep(time.Hour)
			wantFinding(t, files, fileprotocol.ExpiryFailing, "")
		})
	})
}
