package client

import (
	"context"

	"github.com/doorward/doorward/sidecar/protocol"
)

// ReportGateway sends a gateway's status. An older sidecar returns a [protocol.Refusal] with ReasonUnknownType.
func (c *Client) ReportGateway(ctx context.Context, s *protocol.GatewayStatus) error {
	return c.do(ctx, protocol.TypeGatewayStatus, 1, 0, s.Append, func(*call) error { return nil })
}
