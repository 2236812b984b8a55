package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/health"
)

// maxHostLag equals the threshold of the alert DoorwardSidecarCutOff.
const maxHostLag = time.Minute

// checkHosts lists the S3 hosts whose authorizers have a problem, and counts the others.
func (c *checker) checkHosts() {
	first := len(c.checks)
	switch {
	case health.Has(c.cluster.Findings, health.RestoreDrill):
	case c.hosts == nil:
		c.skip(health.Host, "", "gateways and S3 servers require the permission %s", v1.ListSidecars.Permission)
	default:
		c.checkEachHost()
	}
	for i := range c.checks[first:] {
		c.checks[first+i].Label = c.labelHosts()
	}
}

// labelHosts returns the word that the operator knows the hosts by. Every gateway contains a sidecar, which is of no interest to her.
func (c *checker) labelHosts() string {
	switch {
	case c.hosts == nil:
	case slices.ContainsFunc(c.hosts.Sidecars, isSidecarOnly):
		return "sidecar"
	case slices.ContainsFunc(c.hosts.Sidecars, hasGateway):
		return "gateway"
	}
	return "host"
}

// nameHosts replaces the general term in the texts of conditions by the label of this installation's hosts.
func (c *checker) nameHosts() {
	label := c.labelHosts()
	replacer := strings.NewReplacer("An S3 host", "A "+label, "an S3 host", "a "+label, "S3 host", label)
	for i := range c.checks {
		check := &c.checks[i]
		for _, text := range []*string{&check.Title, &check.Summary, &check.Remedy, &check.Detail} {
			*text = replacer.Replace(*text)
		}
	}
}

func hasGateway(s nodeapi.Sidecar) bool { return len(s.Status.Gateways) > 0 }

// isSidecarOnly reports whether a host is known to have no gateway. The authorizer in a node's process is not a separate service.
func isSidecarOnly(s nodeapi.Sidecar) bool { return s.Connected && s.Address != "" && !hasGateway(s) }

func (c *checker) checkEachHost() {
	listed, known := map[string]bool{}, len(c.hosts.Sidecars)
	for _, s := range c.hosts.Sidecars {
		listed[s.Name] = true
		for _, f := range c.diagnoseHost(&s) {
			c.raiseAt(health.Host, f.Named(s.Name))
		}
		if s.DelaysRaise {
			c.raise(describeDelay(&s).Named(s.Name))
		}
	}
	for _, e := range c.enrolled {
		if !listed[e.Name] {
			listed[e.Name] = true
			known++
			c.raise(health.HostDisconnected.New("not connected; its join token is %s", e.ID).Named(e.Name))
		}
	}
	c.checkAllHosts(known)
}

// describeDelay describes a host that is older than this release. Its level is zero if no node has seen it.
func describeDelay(s *nodeapi.Sidecar) health.Finding {
	if 0 < s.Level && s.Level < iam.MinimumLevel {
		return health.HostTooOld.New("its version %s is before the previous release, so upgraded nodes reject it: upgrade it before the other nodes", s.Version)
	}
	return health.HostDelaysUpgrade.New("it delays cluster version %d, because its version is %s", wire.FeatureLevel, cmp.Or(s.Version, "unknown"))
}

func (c *checker) diagnoseHost(s *nodeapi.Sidecar) []health.Finding {
	until, age := iam.At(s.Until).ISO(), s.Staleness.Round(time.Second)
	var f health.Finding
	switch {
	case s.Rejected:
		effect := "its requests fail"
		if s.Until.After(c.now) {
			effect = "it serves its last state, without later revocations, until " + until + " at most"
		}
		if s.TooOld != "" {
			return []health.Finding{health.HostTooOld.New("its version is %s, and the node responds %q; %s", cmp.Or(s.Version, "unknown"), s.TooOld, effect)}
		}
		f = health.HostRejected.New("rejected, because it joined after the restored state or was removed; %s", effect).WithArg(c.chooseTokenKind())
	case !s.Connected && s.Until.After(c.now):
		f = health.HostDisconnected.New("not connected; if it is running, it serves its last state until %s at most", until)
	case !s.Connected:
		f = health.HostDisconnected.New("not connected, and no longer serves requests")
	case !s.Serves:
		f = health.HostLoading.New("loading the state; it does not serve requests yet")
	case s.Staleness > c.maxStaleness:
		f = health.HostStale.New("its state is %v old, which exceeds max_staleness", age)
	case s.Staleness > maxHostLag:
		f = health.HostLagging.New("its state is %v old", age)
	default:
		return append(c.checkLevel(s), health.Decode(s.Status.Warning, health.Unrecognized)...)
	}
	if f.Condition == health.HostDisconnected && s.Enrolment != "" {
		f.Cause += "; its join token is " + s.Enrolment
	}
	return []health.Finding{f}
}

// checkLevel finds a host that was down or was rolled back after the cluster version had risen. Nodes serve it while it can read the state.
func (c *checker) checkLevel(s *nodeapi.Sidecar) []health.Finding {
	if s.Level == 0 || s.Level >= c.level {
		return nil
	}
	return []health.Finding{health.HostTooOld.New("its version %s is before cluster version %d, so it can allow what other hosts deny", s.Version, c.level)}
}

// chooseTokenKind returns one of the two names of the join token for an S3 host.
func (c *checker) chooseTokenKind() string {
	if slices.ContainsFunc(c.hosts.Sidecars, isSidecarOnly) {
		return "sidecar"
	}
	return "gateway"
}

// checkAllHosts adds the row for all hosts together.
func (c *checker) checkAllHosts(known int) {
	const count = "%d of %d connected to the store"
	connected := c.connectedHosts()
	isServed := slices.ContainsFunc(connected, c.isServing)
	mayServe := slices.ContainsFunc(c.hosts.Sidecars, func(s nodeapi.Sidecar) bool { return !s.Connected && !s.Rejected && s.Until.After(c.now) })
	switch {
	case !isServed && len(c.hosts.Silent) > 0 && (mayServe || known == 0):
		c.skip(health.Host, "", count+"; others may be connected to the nodes that do not respond", len(connected), known)
	case len(connected) == 0 && known > 0:
		c.raise(health.NoHostServes.New(count, 0, known))
	case !isServed && known > 0:
		c.raise(health.NoHostServes.New(count+", and none of them serves requests", len(connected), known))
	case c.isStale():
		c.skip(health.Host, "", count+"; "+unknownWhileStale, len(connected), known)
	default:
		c.pass(health.Host, "", count, len(connected), known)
	}
}

func (c *checker) isServing(s nodeapi.Sidecar) bool {
	return s.Connected && s.Serves && s.Staleness <= c.maxStaleness
}

// connectedHosts returns the hosts whose reports are current.
func (c *checker) connectedHosts() []nodeapi.Sidecar {
	if c.hosts == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.hosts.Sidecars), func(s nodeapi.Sidecar) bool { return !s.Connected })
}
