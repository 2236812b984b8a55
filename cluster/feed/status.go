package feed

import "github.com/doorward/doorward/iam"

// recordStatus stores a follower's report, unless it exceeds the limits that sidecars observe.
func (g *followers) recordStatus(m *follower, s *iam.SidecarStatus) {
	if s == nil || len(s.Gateways) > iam.MaxGateways || len(s.Warning) > iam.MaxStatusText {
		return
	}
	for _, x := range s.Gateways {
		if max(len(x.Address), len(x.Backend), len(x.Problem), len(x.Warning), len(x.Copies), len(x.Settings)) > iam.MaxStatusText {
			return
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	m.Status = *s
}

// RecordInsideStatus stores the status of the follower in this node's process.
func (f *Feed) RecordInsideStatus(s iam.SidecarStatus) {
	f.followers.mu.Lock()
	defer f.followers.mu.Unlock()
	for m := range f.followers.all {
		if m.Address == "" {
			m.Status = s
		}
	}
}
