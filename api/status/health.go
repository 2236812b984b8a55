package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/health"
)

// GetHealthWith returns the handler that reports the status of the service.
func GetHealthWith(listRequests func(*call.Call) (*v1.AccessRequests, error)) func(*call.Call) (*v1.Health, error) {
	var denies denyLinter
	return func(c *call.Call) (*v1.Health, error) {
		c.Form["show"] = "pending"
		requests, err := listRequests(c)
		delete(c.Form, "show")
		if err != nil {
			return nil, err
		}
		canListHosts := c.Need(v1.ListSidecars.Permission, call.Target{ARN: "*"}) == nil
		f := gatherFacts(c.Context, c.Node, c.View, canListHosts)
		f.directories = readDirectories(c.Context, c.Node, c.View, false)
		f.pendingRequests = requests.Pending
		if c.Need(v1.ListBuckets.Permission, call.Target{ARN: "*"}) == nil {
			f.withDeadDenies = denies.listBuckets(c.View, c.Caller.Account, hasDeadDeny)
		}
		return checkService(f).summarize(), nil
	}
}

// Find returns the conditions of the whole service, as this node sees them.
func Find(ctx context.Context, n *call.Node) []health.Finding {
	v := n.Store.View()
	if !v.Store().Account.Valid() { // the node knows nothing about the service yet
		return n.Readiness().Stopped
	}
	f := gatherFacts(ctx, n, v, true)
	f.directories = readDirectories(ctx, n, v, true)
	return checkService(f).findings
}

// checkService defines the status of the service.
func checkService(f *facts) *checker {
	c := &checker{facts: f}
	c.checkCluster()
	c.checkRecovery()
	c.checkNodes()
	c.checkHosts()
	c.checkGateways()
	c.checkBackendNames()
	c.checkLostBuckets()
	c.checkGatewayServers()
	c.checkSiteWideSettings()
	c.checkFrozenBuckets()
	c.checkBackup()
	c.checkCertificates()
	c.checkDirectories()
	c.raise(c.providers...)
	c.checkOffboarding()
	c.checkBucketPolicies()
	c.checkAccessRequests()
	c.nameHosts()
	return c
}

// checker collects the rows of the status. A row reports a problem only through [checker.raise], so each problem has a condition.
type checker struct {
	*facts
	checks   []v1.Check
	findings []health.Finding
}

var states = map[health.Severity]string{health.Note: v1.StateOK, health.Warning: v1.StateWarning, health.Outage: v1.StateOutage}

func (c *checker) raise(findings ...health.Finding) {
	for _, f := range findings {
		summary := f.Summary
		if !f.QuotesError {
			summary = toSentence(f.Cause) + " " + summary
		}
		c.findings = append(c.findings, f)
		c.checks = append(c.checks, v1.Check{
			Component: string(f.Component), Name: f.Name, State: states[f.Severity], Detail: f.String(),
			Code: f.Code, Title: f.Title, Summary: summary, Remedy: f.Remedy, Command: f.CommandLine(),
		})
	}
}

// raiseAt raises a finding that a component has reported. A condition that any process can have is listed under that component.
func (c *checker) raiseAt(reporter health.Component, f health.Finding) {
	c.raise(f)
	if f.Component == health.Process {
		c.checks[len(c.checks)-1].Component = string(reporter)
	}
}

func toSentence(cause string) string {
	first := min(len(cause), 1)
	return strings.ToUpper(cause[:first]) + cause[first:] + "."
}

// pass adds a row for a part that works.
func (c *checker) pass(component health.Component, name, format string, args ...any) {
	c.checks = append(c.checks, v1.Check{Component: string(component), Name: name, State: v1.StateOK, Detail: fmt.Sprintf(format, args...)})
}

// skip adds a row for a part that cannot be checked.
func (c *checker) skip(component health.Component, name, format string, args ...any) {
	c.checks = append(c.checks, v1.Check{Component: string(component), Name: name, State: v1.StateUnknown, Detail: fmt.Sprintf(format, args...)})
}

// unknownWhileStale is the reason why a stale node skips a check.
const unknownWhileStale = "this node is stale, so the current status is unknown"

// summarize returns the rows, the worst first.
func (c *checker) summarize() *v1.Health {
	order := []string{v1.StateOutage, v1.StateWarning}
	rank := func(x v1.Check) uint { return uint(slices.Index(order, x.State)) } // all other states come last
	slices.SortStableFunc(c.checks, func(a, b v1.Check) int { return cmp.Compare(rank(a), rank(b)) })
	if worst := c.checks[0].State; slices.Contains(order, worst) {
		return &v1.Health{State: worst, Checks: c.checks}
	}
	return &v1.Health{State: v1.StateOK, Checks: c.checks}
}

func (c *checker) checkAccessRequests() {
	switch {
	case c.pendingRequests > 0:
		c.raise(health.AccessRequestsWaiting.New("%d waiting for your decision", c.pendingRequests))
	case c.isStale():
		c.skip(health.AccessRequests, "", unknownWhileStale)
	default:
		c.pass(health.AccessRequests, "", "none waiting for your decision")
	}
}

func formatAge(d time.Duration) string {
	n, unit := max(int(d/time.Minute), 0), "minute"
	if d >= 48*time.Hour {
		n, unit = int(d/(24*time.Hour)), "day"
	} else if d >= 2*time.Hour {
		n, unit = int(d/time.Hour), "hour"
	}
	return fmt.Sprintf("%d %s", n, form.Plural(unit, n))
}
