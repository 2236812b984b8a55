package sidecar

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/internal/textfile"
	"github.com/doorward/doorward/sidecar/protocol"
)

// gatewayRetention is how long the last report of a gateway is retained, so that the status shows that it has stopped.
// The newest report is retained for ever: without it, the status would not show that no gateway is running.
const gatewayRetention = 24 * time.Hour

// backendRetention is how long the report on an S3 server is retained while its gateway reports only on others.
const backendRetention = 20 * time.Second

// gateways holds the last report of each gateway, oldest first.
type gateways struct {
	mu      sync.Mutex
	reports []gatewayReport

	writer durable.Background
	saved  []string // the addresses in the state directory; only the writer uses it
}

type gatewayReport struct {
	status   iam.GatewayStatus
	received time.Time
}

// RecordGateway stores a gateway's report on itself and its S3 server.
func (a *Authorizer) RecordGateway(s iam.GatewayStatus) {
	for _, text := range []*string{&s.Address, &s.Backend, &s.Problem, &s.Warning, &s.Name, &s.Copies, &s.Settings} {
		*text = strings.Clone((*text)[:min(len(*text), iam.MaxStatusText)]) // it may point into a connection's buffer
	}
	g := &a.gateways
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reports = slices.DeleteFunc(g.reports, func(r gatewayReport) bool {
		return r.status.Address == s.Address && (r.status.Name == s.Name || a.config.Now().Sub(r.received) > backendRetention)
	})
	g.reports = append(g.reports[max(len(g.reports)+1-iam.MaxGateways, 0):], gatewayReport{s, a.config.Now()})
}

// Gateways returns the last report of each gateway that uses this authorizer, ordered by address.
func (a *Authorizer) Gateways() (all []iam.GatewayStatus) {
	a.gateways.mu.Lock()
	defer a.gateways.mu.Unlock()
	for i, r := range a.gateways.reports {
		if age := a.config.Now().Sub(r.received); age < gatewayRetention || i == len(a.gateways.reports)-1 {
			r.status.Age = uint32(max(age, 0) / time.Second)
			all = append(all, r.status)
		}
	}
	slices.SortFunc(all, func(x, y iam.GatewayStatus) int {
		return cmp.Or(strings.Compare(x.Address, y.Address), strings.Compare(x.Name, y.Name))
	})
	return all
}

func (w *frameWork) recordGateway() (more bool, err error) {
	var s protocol.GatewayStatus
	if more, err = w.left.NextGatewayStatus(&s); more && err == nil {
		w.authorizer.RecordGateway(iam.GatewayStatus(s))
		w.authorizer.gateways.writer.Run(w.authorizer.saveGateways)
	}
	return more, err
}

// gatewaysFile lists the addresses of the gateways that use the sidecar's socket, so that a gateway that does not start after a reboot
// is reported as missing.
const gatewaysFile = "gateways"

func (a *Authorizer) saveGateways() {
	var addresses []string
	for _, s := range a.Gateways() {
		addresses = append(addresses, s.Address)
	}
	g := &a.gateways
	if a.config.State == "" || slices.Equal(addresses, g.saved) {
		return
	}
	g.saved = addresses
	err := durable.Write(filepath.Join(a.config.State, gatewaysFile), []byte(strings.Join(addresses, "\n")+"\n"))
	if err != nil && a.config.Events.KeepFailed != nil {
		a.config.Events.KeepFailed(err)
	}
}

// loadGateways lists the gateways that the previous process knew, until they report.
func (a *Authorizer) loadGateways() error {
	if a.config.State == "" {
		return nil
	}
	text, err := textfile.Read(filepath.Join(a.config.State, gatewaysFile), iam.MaxGateways*(iam.MaxStatusText+1)) // it is missing until a gateway reports
	if platform.IsFileFailure(err) {
		return err
	}
	silent := health.Encode(health.GatewaySilent.When("it has not reported since its sidecar started"), iam.MaxStatusText)
	for address := range strings.FieldsSeq(string(text)) {
		a.RecordGateway(iam.GatewayStatus{Address: address, Warning: silent})
	}
	return nil
}
