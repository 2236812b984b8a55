package store

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/internal/health"
)

// Diagnose implements [nodeapi.Cluster].
func (m members) Diagnose(ctx context.Context) nodeapi.Diagnosis {
	s, v := m.node.Survey(ctx), m.node.View()
	expiring := checkExpiringKeys(v, m.TokenClock())
	d := nodeapi.Diagnosis{ClusterStatus: m.describeSurvey(s, expiring), OfNode: map[string][]health.Finding{}, HasShrunk: m.node.HasShrunk()}
	d.Settings = s.ListSettings()
	d.Findings = slices.Concat(health.FromError(m.node.Stale(), health.NodeStale), s.Findings, expiring, checkSharedBuckets(v))
	if s.Unwritable == "" {
		d.Findings = append(d.Findings, health.FromError(m.auditErr(), health.WritesRejected)...)
	}
	for _, member := range s.Members {
		d.OfNode[member.Member.ID] = append(member.DiagnoseFiles(), member.Diagnose()...)
	}
	switch ailment := m.node.Ailment(); {
	case len(s.Members) == 0 && ailment.Condition != nil: // a log that has stopped lists no members
		d.Findings = append(d.Findings, ailment)
	case len(d.OfNode[s.Node]) > 0, ailment.Condition != nil:
	case s.CutOff != "":
		d.OfNode[s.Node] = health.NodeCutOff.When(s.CutOff)
	case !m.node.Informed():
		d.OfNode[s.Node] = []health.Finding{describeWaiting(anonymized{m.node})}
	}
	return d
}

// maxFindingsAge limits how often callers of /metrics, who need no credentials, make a node query its peers and the LDAP directory.
const maxFindingsAge = 10 * time.Second

// cacheFindings returns a function that calls find at most once in maxFindingsAge.
func cacheFindings(find func(context.Context) []health.Finding) func() []health.Finding {
	var mu sync.Mutex
	var findings []health.Finding
	var found time.Time
	return func() []health.Finding {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(found) >= maxFindingsAge {
			findings = find(context.Background()) // each query has a timeout
			found = time.Now()
		}
		return findings
	}
}
