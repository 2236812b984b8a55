package client

import (
	"context"

	v1 "github.com/doorward/doorward/api/v1"
)

// HistoryQuery selects changes. At most Limit are returned, starting with the newest.
type HistoryQuery struct {
	Limit    int
	About    string // KIND/NAME of a record, such as user/alice; empty: all
	From, To string // dates or times; empty: no limit
	Search   string
}

// History returns changes, newest first. If it reaches the start of a history that was trimmed, since is the time of that start.
func (c *Client) History(ctx context.Context, q HistoryQuery) (changes []v1.PastChange, since string, err error) {
	all, marker := []v1.PastChange{}, ""
	for len(all) < q.Limit {
		page, err := Get(ctx, c, v1.ListHistory, v1.MaxItems.Is(min(q.Limit-len(all), 1000)), v1.Marker.Is(marker), v1.About.Is(q.About), v1.From.Is(q.From), v1.To.Is(q.To), v1.Search.Is(q.Search))
		if err != nil {
			return all, "", err
		}
		all = append(all, page.Changes...)
		if marker = page.Marker; marker == "" {
			return all, page.Since, nil
		}
	}
	return all, "", nil
}
