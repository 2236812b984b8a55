package peer

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestANewLeaderEndsTheWaitForAConnectionToTheFormerOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool(func(ctx context.Context, _, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		defer pool.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		replaced := make(chan struct{})
		time.AfterFunc(time.Second, func() { close(replaced) })
		_, dialing := pool.Propose(ctx, replaced, "leader", "silent", nil)
		_, waiting := pool.ReadIndex(ctx, replaced, "leader", "silent")
		if !errors.Is(dialing, ErrUnreachable) || !errors.Is(waiting, ErrUnreachable) || ctx.Err() != nil {
			t.Errorf("the write returns %v, and the read %v", dialing, waiting)
		}
	})
}
