package status

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// The thresholds of the checks. Those that the Prometheus alerts have too are equal to theirs.
const (
	maxBackupAge       = 48 * time.Hour
	certificateNotice  = 14 * 24 * time.Hour
	maxSidecarLag      = time.Minute
	maxGatewaySilence  = 30 * time.Second
	warningErrorRate   = 0.05
	outageErrorRate    = 0.5
	minRequestsForRate = 20
)

// serviceFacts is the input of [checkService].
type serviceFacts struct {
	now, created    time.Time
	cluster         v1.ClusterStatus
	writes, stale   error // why this node rejects changes, and reads too
	maxStaleness    time.Duration
	sidecars        *nodeapi.Sidecars // nil if the caller is not allowed to list them
	enrolled        []*iam.Enrolment  // of sidecars
	apiExpires      time.Time         // zero without TLS
	caExpires       time.Time         // zero if certificates are issued manually
	pendingRequests int
	isDrill         bool
	directories     []directoryFacts
}

// GetHealthWith returns the handler that reports the status of the service.
func GetHealthWith(listRequests func(*call.Call) (*v1.AccessRequests, error)) func(*call.Call) (*v1.Health, error) {
	return func(c *call.Call) (*v1.Health, error) {
		c.Form["show"] = "pending"
		requests, err := listRequests(c)
		if delete(c.Form, "show"); err != nil {
			return nil, err
		}
		f := serviceFacts{
			now: c.Now.Go(), created: c.View.Store().Created.Go(), cluster: c.Node.Cluster.Describe(c.Context),
			writes: c.Node.Writes(), stale: c.Node.Stale(), pendingRequests: requests.Pending, isDrill: c.Node.IsDrill,
			maxStaleness: time.Duration(iam.Or(c.View.Settings().MaxStaleness, iam.DefaultMaxStaleness)) * time.Second,
		}
		if c.Need(v1.ListSidecars.Permission, call.Target{ARN: "*"}) == nil {
			f.sidecars = new(c.Node.Sidecars.Sidecars(c.Context))
		}
		for e := range c.View.Enrolments() {
			if e.Kind == iam.MemberSidecar && e.Used != 0 {
				f.enrolled = append(f.enrolled, e)
			}
		}
		if c.Node.CertificateExpires != nil {
			f.apiExpires = c.Node.CertificateExpires()
		}
		if ca := c.View.Authority(); ca != nil {
			f.caExpires = parseExpiry(ca.Certificate)
		}
		f.directories = readDirectories(c)
		return checkService(&f), nil
	}
}

// parseExpiry returns the expiration of a PEM certificate, or zero if the text has none.
func parseExpiry(text string) time.Time {
	if block, _ := pem.Decode([]byte(text)); block != nil {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return certificate.NotAfter
		}
	}
	return time.Time{}
}

// checkService defines the status of the service.
func checkService(f *serviceFacts) *v1.Health {
	c := &checker{serviceFacts: f}
	c.checkCluster()
	c.checkRecovery()
	c.checkNodes()
	c.checkSidecars()
	c.checkGateways()
	c.checkBackendNames()
	c.checkBackup()
	c.checkCertificates()
	c.checkDirectories()
	c.checkAccessRequests()
	order := []string{v1.StateOutage, v1.StateWarning}
	rank := func(x v1.Check) uint { return uint(slices.Index(order, x.State)) } // all other states come last
	slices.SortStableFunc(c.checks, func(a, b v1.Check) int { return cmp.Compare(rank(a), rank(b)) })
	if worst := c.checks[0].State; slices.Contains(order, worst) {
		return &v1.Health{State: worst, Checks: c.checks}
	}
	return &v1.Health{State: v1.StateOK, Checks: c.checks}
}

type checker struct {
	*serviceFacts
	checks []v1.Check
}

func (c *checker) add(component, name, state, format string, args ...any) {
	c.checks = append(c.checks, v1.Check{Component: component, Name: name, State: state, Detail: fmt.Sprintf(format, args...)})
}

func (c *checker) checkCluster() {
	s := &c.cluster
	switch {
	case c.stale != nil:
		c.add("cluster", "", v1.StateOutage, "this node serves only status and recovery calls: %v", c.stale)
	case s.CutOff != "":
		c.add("cluster", "", v1.StateWarning, "send changes to another node: %s", s.CutOff)
	case c.writes != nil:
		c.add("cluster", "", v1.StateOutage, "changes fail: %v", c.writes)
	case s.Unwritable != "":
		c.add("cluster", "", v1.StateOutage, "changes fail: %s", s.Unwritable)
	case s.Leader == "":
		c.add("cluster", "", v1.StateOutage, "changes fail: there is no leader. Start the stopped nodes; without a quorum, S3 requests also fail after max_staleness")
	case s.Voters > 1:
		c.checkVoters()
	case slices.ContainsFunc(s.Members, func(m v1.ClusterMember) bool { return isPeerAddress(m.Address) }):
		c.add("cluster", "", v1.StateWarning, "a single node votes, so its failure stops the store: run three voting nodes (doorward cluster token create --kind node)")
	default:
		c.add("cluster", "", v1.StateOK, "a single node runs standalone: other nodes cannot join it")
	}
	for i, text := range s.Warnings {
		if i > 0 || s.Unwritable == "" { // reported above
			c.add("cluster", "", v1.StateWarning, "%s", text)
		}
	}
}

// checkRecovery lists the work that remains after a restore, recovery or takeover.
func (c *checker) checkRecovery() {
	r := c.cluster.Recovery
	if r == nil {
		return
	}
	c.add("recovery", "", v1.StateWarning, "changes after %s may be missing: repeat lost revocations (doorward cluster lost-changes DIRECTORY), then finish the recovery (aws s3 ls --endpoint-url S3_SERVER | doorward cluster finish-recovery)", r.Since)
	if r.ClosesBuckets {
		found := ""
		if r.UnownedBuckets > 0 {
			found = fmt.Sprintf("; gateways have found %d without an owner", r.UnownedBuckets)
		}
		c.add("recovery", "buckets", v1.StateWarning, "newer buckets without an owner are closed%s: list them (aws s3 ls --endpoint-url S3_SERVER | doorward bucket unowned) and assign them (doorward bucket assign)", found)
	}
	if gaps := r.MissingUsage; len(gaps) > 0 {
		c.add("recovery", "usage", v1.StateWarning, "usage between %s and %s may be missing: check it before you bill (doorward usage --from %.10[1]s)", gaps[0].From, gaps[len(gaps)-1].To)
	}
}

func (c *checker) checkVoters() {
	healthy, state := 0, v1.StateOK
	for _, m := range c.cluster.Members {
		if m.Healthy && m.Role != "follower" {
			healthy++
		}
	}
	if healthy < c.cluster.Voters {
		state = v1.StateWarning
	}
	c.add("cluster", "", state, "%d of %d voting nodes are healthy; a quorum is %d", healthy, c.cluster.Voters, c.cluster.Voters/2+1)
}

func isPeerAddress(address string) bool { return strings.Contains(address, ":") }

func nameOfNode(m *v1.ClusterMember) string {
	if isPeerAddress(m.Address) {
		return m.Address
	}
	return m.ID[:min(len(m.ID), 8)]
}

func (c *checker) checkNodes() {
	for _, m := range c.cluster.Members {
		switch {
		case c.cluster.CutOff != "" && m.ID == c.cluster.Node:
			c.add("node", nameOfNode(&m), v1.StateWarning, "%s; it is cut off from the leader", m.Role)
		case !m.Healthy:
			c.add("node", nameOfNode(&m), v1.StateWarning, "%s", m.Reason)
		case c.stale != nil && m.ID == c.cluster.Node:
			c.add("node", nameOfNode(&m), v1.StateWarning, "%s; its state is stale", m.Role)
		default:
			c.add("node", nameOfNode(&m), v1.StateOK, "%s", m.Role)
		}
	}
}

// checkSidecars lists the sidecars that have a problem, and counts the others.
func (c *checker) checkSidecars() {
	if c.isDrill {
		c.add("sidecar", "", v1.StateOutage, "a drill serves no sidecars; those of the real store are not affected")
		return
	}
	if c.sidecars == nil {
		c.add("sidecar", "", v1.StateUnknown, "sidecars, gateways and S3 servers require the permission %s", v1.ListSidecars.Permission)
		return
	}
	listed, connected, serving, mayServe := map[string]bool{}, 0, 0, false
	for _, s := range c.sidecars.Sidecars {
		if listed[s.Name] = true; s.Connected {
			connected++
		}
		if c.isServing(&s) {
			serving++
		}
		switch {
		case s.Rejected:
			c.add("sidecar", s.Name, v1.StateWarning, "rejected, because it joined after the restored state or was removed; %s. "+
				"Stop it, or restart it with a new token (doorward cluster token create --kind sidecar)", c.describeRejected(&s))
		case !s.Connected && s.Until.After(c.now):
			mayServe = true
			c.add("sidecar", s.Name, v1.StateWarning, "not connected; if it is running, it serves its last state until %s at most", iam.At(s.Until).ISO())
		case !s.Connected:
			c.add("sidecar", s.Name, v1.StateWarning, "not connected, and no longer serves requests")
		case !s.Serves:
			c.add("sidecar", s.Name, v1.StateWarning, "loading the state; it does not serve requests yet")
		case s.Staleness > c.maxStaleness:
			c.add("sidecar", s.Name, v1.StateOutage, "its state is %v old, which exceeds max_staleness, so its requests fail", s.Staleness.Round(time.Second))
		case s.Staleness > maxSidecarLag:
			c.add("sidecar", s.Name, v1.StateWarning, "its state is %v old", s.Staleness.Round(time.Second))
		}
	}
	known := len(c.sidecars.Sidecars)
	for _, e := range c.enrolled {
		if !listed[e.Name] {
			listed[e.Name], known = true, known+1
			c.add("sidecar", e.Name, v1.StateWarning, "not connected: start it, check which store it follows, or remove it (doorward cluster token delete %s)", e.ID)
		}
	}
	state, reason := c.rateSidecars(known, connected, serving, mayServe)
	c.add("sidecar", "", state, "%d of %d connected%s", connected, known, reason)
}

func (c *checker) describeRejected(s *nodeapi.Sidecar) string {
	if s.Until.After(c.now) {
		return "it serves its last state, without later revocations, until " + iam.At(s.Until).ISO() + " at most"
	}
	return "its requests fail"
}

// rateSidecars returns the state of all sidecars together. MayServe is set if a disconnected sidecar may still serve requests.
func (c *checker) rateSidecars(known, connected, serving int, mayServe bool) (state, reason string) {
	switch silent := len(c.sidecars.Silent) > 0; {
	case serving == 0 && silent && (mayServe || known == 0):
		return v1.StateUnknown, "; others may be connected to the nodes that do not respond"
	case connected == 0 && known > 0:
		return v1.StateOutage, ""
	case serving == 0 && known > 0:
		return v1.StateOutage, ", and none of them serves requests"
	case c.stale != nil:
		return v1.StateUnknown, "; " + unknownWhileStale
	}
	return v1.StateOK, ""
}

// unknownWhileStale is the reason why a stale node reports a check as unknown.
const unknownWhileStale = "this node is stale, so the current status is unknown"

func (c *checker) isServing(s *nodeapi.Sidecar) bool {
	return s.Connected && s.Serves && s.Staleness <= c.maxStaleness
}

// connectedSidecars returns the sidecars whose reports are current.
func (c *checker) connectedSidecars() []nodeapi.Sidecar {
	if c.sidecars == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.sidecars.Sidecars), func(s nodeapi.Sidecar) bool { return !s.Connected })
}

func silenceOf(g iam.GatewayStatus) time.Duration { return time.Duration(g.Age) * time.Second }

func nameOfGateway(s *nodeapi.Sidecar, g *iam.GatewayStatus) string {
	name := g.Address
	if g.Name != "" && g.Name != iam.MainBackend {
		name += " for " + g.Name
	}
	if s.Address == "" { // in the node's process
		return name
	}
	return s.Name + " " + name
}

func (c *checker) checkGateways() {
	sidecars, stopped := c.connectedSidecars(), v1.StateOutage
	for _, s := range sidecars {
		if c.isServing(&s) && slices.ContainsFunc(s.Status.Gateways, func(g iam.GatewayStatus) bool { return silenceOf(g) <= maxGatewaySilence }) {
			stopped = v1.StateWarning // clients can use another gateway
		}
	}
	before := len(c.checks)
	for _, s := range sidecars {
		for _, g := range s.Status.Gateways {
			name := nameOfGateway(&s, &g)
			switch {
			case silenceOf(g) > maxGatewaySilence:
				c.add("gateway", name, stopped, "no report for %v: start it. If it was removed, delete the file gateways in the state directory of its sidecar, and restart the sidecar", silenceOf(g))
				continue
			case !c.isServing(&s):
				c.add("gateway", name, stopped, "its sidecar does not serve requests, so they fail")
			case g.Warning != "":
				c.add("gateway", name, v1.StateWarning, "%s", g.Warning)
			case c.stale != nil:
				c.add("gateway", name, v1.StateUnknown, "running; %s", unknownWhileStale)
			default:
				c.add("gateway", name, v1.StateOK, "running")
			}
			if g.Backend != "" { // it has reported since its sidecar started
				c.checkS3Server(name, &g)
			}
		}
	}
	if c.sidecars != nil && len(c.checks) == before {
		c.add("S3 server", "", v1.StateUnknown, "no gateway has reported; only gateways check their S3 servers")
	}
}

// checkS3Server checks an S3 server as one gateway sees it.
func (c *checker) checkS3Server(gateway string, g *iam.GatewayStatus) {
	state, found := v1.StateOK, "reachable"
	switch rate := float64(g.Failed) / float64(max(g.Requests, 1)); {
	case g.Problem != "":
		state, found = v1.StateOutage, g.Problem
	case g.Requests < minRequestsForRate:
	case rate >= outageErrorRate:
		state = v1.StateOutage
	case rate > warningErrorRate:
		state = v1.StateWarning
	}
	c.add("S3 server", g.Backend, state, "%s; %d of %d requests failed in the last minute at gateway %s", found, g.Failed, g.Requests, gateway)
}

func (c *checker) checkBackup() {
	const remedy = "take one (doorward backup save)"
	last, err := time.Parse(time.RFC3339, c.cluster.LastBackup)
	switch age := c.now.Sub(last); {
	case err == nil && age > maxBackupAge:
		c.add("backup", "", v1.StateWarning, "the last backup is %s old: %s", formatAge(age), remedy)
	case err == nil:
		c.add("backup", "", v1.StateOK, "the last backup is %s old", formatAge(age))
	case c.now.Sub(c.created) > maxBackupAge:
		c.add("backup", "", v1.StateWarning, "no backup is known: %s", remedy)
	default:
		c.add("backup", "", v1.StateOK, "no backup yet; the store is %s old", formatAge(c.now.Sub(c.created)))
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

// checkCertificates lists the certificates that expire soon, or else the next expiration.
func (c *checker) checkCertificates() {
	var next time.Time
	before := len(c.checks)
	check := func(name string, expires time.Time) {
		switch left := expires.Sub(c.now); {
		case expires.IsZero():
		case left <= 0:
			c.add("certificate", name, v1.StateOutage, "expired at %s, so new connections fail: replace it", iam.At(expires).ISO())
		case left < certificateNotice:
			c.add("certificate", name, v1.StateWarning, "expires in %s, at %s", formatAge(left), iam.At(expires).ISO())
		case next.IsZero() || expires.Before(next):
			next = expires
		}
	}
	checkReported := func(name string, expires iam.Time) {
		if expires != 0 {
			check(name, expires.Go())
		}
	}
	check("API", c.apiExpires)
	check("certificate authority", c.caExpires)
	for _, m := range c.cluster.Members {
		expires, _ := time.Parse(time.RFC3339, m.CertExpires) // zero if it has none
		check("node "+nameOfNode(&m), expires)
	}
	for _, s := range c.connectedSidecars() {
		checkReported("sidecar "+s.Name, s.Status.CertificateExpires)
		for _, g := range s.Status.Gateways {
			if silenceOf(g) <= maxGatewaySilence {
				checkReported("gateway "+nameOfGateway(&s, &g), g.CertificateExpires)
			}
		}
	}
	switch {
	case len(c.checks) > before || next.IsZero():
	case slices.ContainsFunc(c.cluster.Members, func(m v1.ClusterMember) bool { return !m.Healthy && m.CertExpires == "" }):
		c.add("certificate", "", v1.StateUnknown, "not all nodes report theirs; of the others, the next one expires in %s", formatAge(next.Sub(c.now)))
	default:
		c.add("certificate", "", v1.StateOK, "the next one expires in %s", formatAge(next.Sub(c.now)))
	}
}

func (c *checker) checkAccessRequests() {
	switch {
	case c.pendingRequests > 0:
		c.add("access requests", "", v1.StateWarning, "%d waiting for your decision", c.pendingRequests)
	case c.stale != nil:
		c.add("access requests", "", v1.StateUnknown, "%s", unknownWhileStale)
	default:
		c.add("access requests", "", v1.StateOK, "none waiting for your decision")
	}
}
