package monitor

import (
	"context"
	"sync"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
)

// Group has a monitor for each S3 server of a gateway, in the order of [gateway.Config.AllBackends].
type Group []*Monitor

// NewGroup returns the monitors of a gateway. report delivers a report.
func NewGroup(c *gateway.Config, report func(context.Context, iam.GatewayStatus)) (all Group) {
	for _, b := range c.AllBackends() {
		all = append(all, &Monitor{Name: b.Name, Backend: b.Backend.Host, Report: report})
	}
	return all
}

// Observe counts a finished request for its server.
func (all Group) Observe(r *gateway.Record) {
	for _, m := range all {
		if m.Name == r.Backend {
			m.Observe(r)
		}
	}
}

// Start reports periodically, and runs the store's tasks, until the returned part is stopped. clients accepts the S3 clients.
func (all Group) Start(g *gateway.Gateway, clients Listener) *service.Part {
	return service.Start("gateway status", func(ctx context.Context) error {
		var running sync.WaitGroup
		running.Go(func() { g.ServeTasks(ctx, clients.Addr().String()) })
		for n, b := range g.Backends() {
			all[n].Clients = clients
			running.Go(func() { all[n].run(ctx, b) })
		}
		running.Wait()
		return nil
	})
}
