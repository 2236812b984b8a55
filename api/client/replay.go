package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"

	v1 "github.com/doorward/doorward/api/v1"
)

// Replay collects the changes of a client that saves nothing; see [Config]. Each change is replayed on top of the earlier ones, and
// fails as the real call would. It is not safe for concurrent use.
type Replay struct {
	Days    int              // zero means the store's default
	Report  *v1.ReplayReport // for all changes so far; nil before the first
	changes []v1.ProposedChange
}

var errNotReplayed = errors.New("this change cannot be replayed; nothing was changed")

// replay adds a change to the client's replay instead of sending it.
func (c *Client) replay(ctx context.Context, change v1.ProposedChange) (Meta, error) {
	r, plain := c.config.Replay, *c
	plain.seen = nil
	changes := append(r.changes, change)
	report, meta, err := Do(ctx, &plain, v1.Replay, v1.ProposedChanges{Changes: changes, Days: r.Days})
	if err == nil {
		r.changes, r.Report = changes, &report
	}
	return meta, err
}

func (c *Client) replayQuery(ctx context.Context, action string, form url.Values) (Meta, error) {
	change := v1.ProposedChange{Action: action, Parameters: map[string]string{}}
	for name := range form {
		change.Parameters[name] = form.Get(name)
	}
	return c.replay(ctx, change)
}

func (c *Client) replayRoute(ctx context.Context, to v1.Route, in any, at []v1.Value) (_ Meta, err error) {
	change := v1.ProposedChange{Action: to.Pattern, Parameters: map[string]string{}}
	for _, value := range at {
		if name, text := value.Text(); text != "" {
			change.Parameters[name] = text
		}
	}
	if in != nil {
		if change.Body, err = json.Marshal(in); err != nil {
			return Meta{}, err
		}
	}
	return c.replay(ctx, change)
}

func (c *Client) replayBucketPolicy(ctx context.Context, method, bucket, document string) (Meta, error) {
	if method == http.MethodDelete {
		return c.replay(ctx, v1.ProposedChange{Action: "DeleteBucketPolicy", Parameters: map[string]string{"Bucket": bucket}})
	}
	return c.replay(ctx, v1.ProposedChange{Action: "PutBucketPolicy", Parameters: map[string]string{"Bucket": bucket, "Policy": document}})
}
