package identities

import (
	"context"
	"fmt"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The bounds of the backoff after a failure.
const (
	firstRetry = time.Second
	lastRetry  = time.Minute
)

// resync is the longest pause between two passes. No watch reports a deleted Secret or key, or a rotation that is due.
const resync = 5 * time.Minute

// Run applies the namespace whenever one of its resources changes, until ctx is done.
func (n *Namespace) Run(ctx context.Context) error {
	retry := firstRetry
	for ctx.Err() == nil {
		versions, next, err := n.Apply(ctx, time.Now())
		if err == nil {
			retry = firstRetry
			err = n.await(ctx, versions, next)
		}
		if err != nil && ctx.Err() == nil {
			n.Log.Error("namespace not applied, trying again", "namespace", n.Name, "error", err)
			select {
			case <-time.After(retry):
			case <-ctx.Done():
			}
			retry = min(2*retry, lastRetry)
		}
	}
	return ctx.Err()
}

// await returns when a resource has changed since versions, when a watch closes, or at the deadline.
func (n *Namespace) await(ctx context.Context, versions map[string]string, until time.Time) error {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for kind, version := range versions {
		events, err := n.API.Resource(resource(kind)).Namespace(n.Name).Watch(ctx, meta.ListOptions{ResourceVersion: version})
		if err != nil && ctx.Err() != nil { // an earlier watch has reported a change, or the deadline has passed
			return nil
		}
		if err != nil {
			return fmt.Errorf("watch %s of namespace %s: %w", kind, n.Name, err)
		}
		defer events.Stop()
		go func() { // returns when its watch stops
			<-events.ResultChan()
			cancel()
		}()
	}
	<-ctx.Done()
	return nil
}
