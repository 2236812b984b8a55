package sidecar

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// gatewayRetention is how long the last report of a gateway is retained, so that the status shows that it has stopped.
const gatewayRetention = 24 * time.Hour

// gateways holds the last report of each gateway, oldest first.
type gateways struct {
	mu      sync.Mutex
	reports []gatewayReport
}

type gatewayReport struct {
	status   iam.GatewayStatus
	received time.Time
}

// RecordGateway stores a gateway's report on itself and its S3 server.
func (a *Authorizer) RecordGateway(s iam.GatewayStatus) {
	for _, text := range []*string{&s.Address, &s.Backend, &s.Problem, &s.Warning} {
		*text = strings.Clone((*text)[:min(len(*text), iam.MaxStatusText)]) // it may point into a connection's buffer
	}
	g := &a.gateways
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reports = slices.DeleteFunc(g.reports, func(r gatewayReport) bool { return r.status.Address == s.Address })
	g.reports = append(g.reports[max(len(g.reports)+1-iam.MaxGateways, 0):], gatewayReport{s, a.config.Now()})
}

// Gateways returns the last report of each gateway that uses this authorizer, ordered by address.
func (a *Authorizer) Gateways() (all []iam.GatewayStatus) {
	a.gateways.mu.Lock()
	defer a.gateways.mu.Unlock()
	for _, r := range a.gateways.reports {
		if age := a.config.Now().Sub(r.received); age < gatewayRetention {
			r.status.Age = uint32(max(age, 0) / time.Second)
			all = append(all, r.status)
		}
	}
	slices.SortFunc(all, func(x, y iam.GatewayStatus) int { return strings.Compare(x.Address, y.Address) })
	return all
}

func (w *frameWork) recordGateway() (more bool, err error) {
	var s protocol.GatewayStatus
	if more, err = w.left.NextGatewayStatus(&s); more && err == nil {
		w.authorizer.RecordGateway(iam.GatewayStatus(s))
	}
	return more, err
}
