package client

import (
	"context"

	v1 "github.com/doorward/doorward/api/v1"
)

// AuditQuery says which records are wanted, at most Limit: the newest ones, those before a sequence, or
// those that follow one. An answer may have fewer although there are more; see [v1.AuditLog.Next].
type AuditQuery struct {
	Limit  int
	After  *uint64
	Before uint64
	Show   string // "changes" or "refused"; empty: everything
	Caller string // ARN or name
	Search string // text in any part of the record
}

// Audit returns records, oldest first.
func (c *Client) Audit(ctx context.Context, q AuditQuery) (v1.AuditLog, error) {
	at := []v1.Value{
		v1.Limit.Is(q.Limit), v1.Before.IfAny(int(q.Before)), v1.ShowCalls.Is(q.Show), v1.ByCaller.Is(q.Caller), v1.SearchCalls.Is(q.Search),
	}
	if q.After != nil {
		at = append(at, v1.After.Is(int(*q.After)))
	}
	return Get(ctx, c, v1.ReadAudit, at...)
}
