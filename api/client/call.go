package client

import (
	"context"
	"net/http"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
)

// Get makes a read-only call of package v1 and returns its response:
//
//	user, err := client.Get(ctx, c, v1.GetUser, v1.UserName.Is("alice"))
func Get[Out any](ctx context.Context, c *Client, to v1.Call[v1.None, Out], at ...v1.Value) (Out, error) {
	answer, _, err := Do(ctx, c, to, v1.None{}, at...)
	return answer, err
}

// List is [Get] for a paginated list. It returns the items of all pages.
func List[T any, Out interface {
	Items() []T
	Next() string
}](ctx context.Context, c *Client, to v1.Call[v1.None, Out], at ...v1.Value) ([]T, error) {
	return listPages(ctx, c, to, func(page *Out) []T { return (*page).Items() }, at...)
}

// Do makes any call of package v1 and returns its response.
func Do[In, Out any](ctx context.Context, c *Client, to v1.Call[In, Out], in In, at ...v1.Value) (answer Out, meta Meta, err error) {
	meta, err = c.call(ctx, to.Route, in, &answer, at...)
	return answer, meta, err
}

// Change is [Do] that discards the response body.
func Change[In, Out any](ctx context.Context, c *Client, to v1.Call[In, Out], in In, at ...v1.Value) (Meta, error) {
	return c.call(ctx, to.Route, in, nil, at...)
}

// call sends in as the body, unless it is nil or [v1.None], and decodes the response into out, unless out is nil.
func (c *Client) call(ctx context.Context, to v1.Route, in, out any, at ...v1.Value) (Meta, error) {
	if _, none := in.(v1.None); none {
		in = nil
	}
	if strings.HasPrefix(to.Pattern, http.MethodGet) {
		_, end := c.reading()
		defer end()
	}
	return c.json(ctx, to, in, out, at...)
}

// listPages collects all pages of a list; items extracts the items from a response.
func listPages[T any, Out interface{ Next() string }](ctx context.Context, c *Client, to v1.Call[v1.None, Out], items func(*Out) []T, at ...v1.Value) ([]T, error) {
	all := []T{}
	read, end := c.reading()
	defer end()
	for marker := ""; ; {
		page := append(at, v1.MaxItems.Is(v1.MaxItems.Max), v1.Marker.Is(marker))
		var answer Out
		if _, err := c.json(ctx, to.Route, nil, &answer, page...); err != nil {
			return nil, err
		}
		part := items(&answer)
		all = append(all, part...)
		if marker = answer.Next(); marker == "" {
			return all, nil
		}
		read(len(part))
	}
}
