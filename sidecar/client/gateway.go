package client

import (
	"context"

	"github.com/doorward/doorward/sidecar/protocol"
)

// ReportGateway sends a gateway's status.
func (c *Client) ReportGateway(ctx context.Context, s *protocol.GatewayStatus) error {
	return c.do(ctx, protocol.TypeGatewayStatus, 1, 0, s.Append, func(*call) error { return nil })
}

// ExchangeTask waits for a gateway's next task, or delivers the result of one; see [protocol.Task].
func (c *Client) ExchangeTask(ctx context.Context, t *protocol.Task) (protocol.Task, error) {
	var next protocol.Task
	err := c.do(ctx, protocol.TypeTask, 1, 1, t.Append, func(k *call) error {
		_, err := k.items.NextTask(&next)
		return err
	})
	return next, err
}
