//go:build linux

package healthtest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/race"
	"github.com/doorward/doorward/internal/tier"
)

// row is an accident.
type row struct {
	name  string
	nodes int // default 1
	tune  func(*cluster.Config)
	// upgrade, if set, turns the store into upgraded data of an earlier release, which has the conditions from the start.
	upgrade func(*site)
	// cause causes the accident, and returns the remedy that the conditions name.
	cause func(*site) (remedy func())
	// harm acts as a client that the accident harms. If it is nil, the accident is only a risk, and [site.work] must succeed.
	harm func(*site) error

	// want are the conditions that the status and the node's gauge must report. They report no others, except those of may.
	want, may conditions
	// atGateway are the conditions that the gateway's own gauge must report.
	atGateway conditions
	// isSilent is set if the observed node serves no status, so that only its gauge can report the conditions.
	isSilent bool
	// hasSidecar is set if the accident needs a separate sidecar. Otherwise the status must not use that word.
	hasSidecar bool
	// unready are the running processes whose /readyz must fail. That of every other one must succeed.
	unready []string
}

type conditions = []*health.Condition

var rows = slices.Concat(clusterRows, nodeRows, diskRows, hangRows, recoveryRows, hostRows, gatewayRows, fileServerRows, serviceRows, providerRows, offboardingRows, moveRows, driftRows, siteWideRows)

func TestMain(m *testing.M) {
	if race.Enabled { // see package clustertest
		runtime.GOMAXPROCS(1)
	}
	m.Run()
}

func TestEveryConditionHasARow(t *testing.T) {
	for _, c := range health.All() {
		if !slices.ContainsFunc(rows, func(r row) bool { return slices.Contains(r.want, c) || slices.Contains(r.atGateway, c) }) {
			t.Errorf("no row causes %s", c.Code)
		}
	}
}

func TestStatusNamesTheCauseOfEachAccident(t *testing.T) {
	tier.Long(t, tier.Fleet)
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { r.play(newSiteWithoutAPI(t, max(r.nodes, 1), r.tune)) })
		})
	}
}

func (r *row) play(s *site) {
	if r.upgrade != nil {
		r.upgrade(s)
	}
	s.open(max(r.nodes, 1))
	if r.upgrade == nil {
		s.await("before the accident", time.Minute, s.checkHealthy)
	}
	remedy := r.cause(s)
	if r.harm == nil {
		s.await("the client, whom the accident must not harm", time.Minute, s.work)
	} else {
		s.await("the client", time.Minute, func() error {
			if r.harm(s) == nil {
				return errors.New("the accident does not harm it")
			}
			return nil
		})
	}
	s.await("after the accident", time.Minute, func() error { return r.checkReports(s) })
	remedy()
	s.await("after the remedy", 3*time.Minute, s.checkHealthy)
	if r.harm != nil {
		s.await("the client after the remedy", time.Minute, func() error { return r.harm(s) })
	}
}

func (r *row) checkReports(s *site) error {
	if !r.isSilent {
		status, err := s.status()
		if err != nil {
			return err
		}
		if err := checkStatus(status, r.want, r.may); err != nil {
			return err
		}
		if err := checkWording(status); err != nil && !r.hasSidecar {
			return err
		}
	}
	measured := slices.DeleteFunc(slices.Clone(r.want), func(c *health.Condition) bool { return c.IsPerCaller })
	if err := compare("the node's gauge", s.readGauge(s.metrics(s.observed)), measured, r.may); err != nil {
		return err
	}
	if len(r.atGateway) > 0 {
		if err := compare("the gateway's gauge", s.readGauge(s.gateways[0].healthURL()), r.atGateway, slices.Concat(r.want, r.may)); err != nil {
			return err
		}
	}
	return s.checkReadiness(r.unready)
}

// checkHealthy fails unless clients are served, and nothing reports a problem.
func (s *site) checkHealthy() error {
	status, err := s.status()
	if err != nil {
		return err
	}
	if err := errors.Join(checkStatus(status, nil, nil), checkWording(status)); err != nil {
		return err
	}
	if !slices.ContainsFunc(status.Checks, func(c v1.Check) bool { return c.Component == "S3 server" && c.State == v1.StateOK }) {
		return fmt.Errorf("the status has no S3 server: %+v", status.Checks)
	}
	for _, url := range []string{s.metrics(s.observed), s.gateways[0].healthURL()} {
		if err := compare("the gauge at "+url, s.readGauge(url), nil, nil); err != nil {
			return err
		}
	}
	if err := s.checkReadiness(nil); err != nil {
		return err
	}
	return s.work()
}

// checkWording fails if the table of `doorward status` or the console would show another word for a gateway.
func checkWording(status *v1.Health) error {
	for _, c := range status.Checks {
		shown := strings.Join([]string{cmp.Or(c.Label, c.Component), c.Name, c.Detail, c.Title, c.Summary}, " | ")
		if strings.Contains(strings.ToLower(shown), "sidecar") || strings.Contains(shown, "S3 host") {
			return fmt.Errorf("an installation with only gateways shows %q", shown)
		}
	}
	return nil
}

func checkStatus(status *v1.Health, want, may conditions) error {
	codes, worst := map[string]bool{}, v1.StateOK
	var table strings.Builder
	for _, c := range slices.Backward(status.Checks) {
		fmt.Fprintf(&table, "\n%s %s %s: %s", c.State, c.Component, c.Name, c.Detail)
		isProblem := c.State == v1.StateWarning || c.State == v1.StateOutage
		if isProblem {
			worst = c.State
		}
		if c.Code != "" || isProblem {
			codes[c.Code] = true
		}
	}
	if status.State != worst {
		return fmt.Errorf("the state is %s, want %s%s", status.State, worst, &table)
	}
	if err := compare("the status", codes, want, may); err != nil {
		return fmt.Errorf("%w%s", err, &table)
	}
	return nil
}

// compare fails if a report lacks a wanted condition, or blames something else. Notes are no blame.
func compare(source string, codes map[string]bool, want, may conditions) error {
	reported := slices.Sorted(maps.Keys(codes))
	for _, c := range want {
		if !codes[c.Code] {
			return fmt.Errorf("%s lacks %s: %q", source, c.Code, reported)
		}
	}
	for _, code := range reported {
		if c := health.Lookup(code, nil); c == nil || c.Severity != health.Note && !slices.Contains(want, c) && !slices.Contains(may, c) {
			return fmt.Errorf("%s wrongly reports %q: %q", source, code, reported)
		}
	}
	return nil
}
