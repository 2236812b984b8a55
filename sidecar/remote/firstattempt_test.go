package remote

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam/wire"
)

// confirmEarly sends a query before the source is followed, as a request does during a reload.
func confirmEarly(ctx context.Context, f *follower) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := f.Confirm(ctx)
		result <- err
	}()
	synctest.Wait()
	return result
}

func TestAQueryWaitsForTheFirstHello(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newStartingFollower(t, "a")
		result := confirmEarly(t.Context(), f)
		go f.Follow(t.Context(), wire.Position{}, discard)
		n := <-f.nodes
		defer n.conn.Close()
		hear[wire.Subscribe](n)
		n.say(wire.History{}, wire.Hello{Node: "n"})
		n.say(wire.Pong{Nonce: hear[wire.Confirm](n).Nonce, Index: 7})
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}

func TestAQueryDoesNotWaitForASecondAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newStartingFollower(t, "a")
		f.down["a"] = true
		result := confirmEarly(t.Context(), f)
		_ = f.Follow(t.Context(), wire.Position{}, discard)
		if err := <-result; !errors.Is(err, ErrLost) {
			t.Errorf("got %v, want ErrLost", err)
		}
	})
}

func TestAQueryWaitsOnlyUntilItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := <-confirmEarly(ctx, newStartingFollower(t, "a")); !errors.Is(err, ErrLost) || ctx.Err() == nil {
			t.Errorf("got %v with the deadline %v, want ErrLost after it", err, ctx.Err())
		}
	})
}
