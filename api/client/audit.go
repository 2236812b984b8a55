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
	Since  string // RFC 3339
	Until  string // RFC 3339; exclusive
}

func (q *AuditQuery) filters() []v1.Value {
	return []v1.Value{
		v1.ShowCalls.Is(q.Show), v1.ByCaller.Is(q.Caller), v1.SearchCalls.Is(q.Search), v1.SinceTime.Is(q.Since), v1.UntilTime.Is(q.Until),
	}
}

// Audit returns records, oldest first.
func (c *Client) Audit(ctx context.Context, q AuditQuery) (v1.AuditLog, error) {
	at := append(q.filters(), v1.Limit.Is(q.Limit), v1.Before.IfAny(int(q.Before)))
	if q.After != nil {
		at = append(at, v1.After.Is(int(*q.After)))
	}
	return Get(ctx, c, v1.ReadAudit, at...)
}

// AccountAudit returns a page of the records that concern the caller's account, newest first. The marker replaces After and Before.
func (c *Client) AccountAudit(ctx context.Context, q AuditQuery, marker string) (v1.AccountAudit, error) {
	return Get(ctx, c, v1.ListAccountAudit, append(q.filters(), v1.MaxItems.Is(q.Limit), v1.Marker.Is(marker))...)
}
