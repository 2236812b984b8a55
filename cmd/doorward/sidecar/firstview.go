package sidecar

import (
	"context"
	"errors"
	"time"

	"github.com/doorward/doorward/embed"
)

// The maximum times that a starting process waits for its saved state, whose disk may hang, and then for the store.
const (
	savedStateTimeout = 15 * time.Second
	firstViewTimeout  = time.Second
)

// AwaitFirstView waits until a running host can decide, so that the clients that its sockets have queued during a reload do not get
// 503. A timeout is no error: the host then responds with 503 and the reason.
func AwaitFirstView(ctx context.Context, host *embed.Host) error {
	select {
	case <-host.SavedStateRead():
	case <-time.After(savedStateTimeout):
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(ctx, firstViewTimeout)
	defer cancel()
	if err := host.Authorizer().Wait(ctx, 0); !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}
