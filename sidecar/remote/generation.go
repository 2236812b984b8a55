package remote

import (
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/doorward/doorward/iam/wire"
)

// generational is a connection whose handshake has reported the generation of the node's store.
type generational interface {
	Generation() (epoch uint64, isRecovered bool)
	Contests(later net.Conn) bool
}

// checkGeneration returns an error if a connection leads to a generation that is new to the sidecar, and another known node belongs
// to a store that had a leader when that generation began. The sidecar would lose that store's revocations, so it waits for an
// operator to choose. The two stores may not have found each other, which is why the sidecar cannot leave this check to the node.
func (s *Source) checkGeneration(ctx context.Context, conn net.Conn, address string, from wire.Position) error {
	dialed, ok := conn.(generational)
	if !ok {
		return nil
	}
	if epoch, isRecovered := dialed.Generation(); epoch == from.Epoch || !isRecovered {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var queries sync.WaitGroup
	for _, other := range s.candidates() {
		if other == address {
			continue
		}
		queries.Go(func() {
			earlier, err := s.dial(ctx, other)
			if err != nil {
				return
			}
			defer earlier.Close()
			if store, ok := earlier.(generational); ok && store.Contests(conn) {
				cancel(fmt.Errorf("the store at %s was restored or recovered while the store at %s had a leader: see doorward cluster status", address, other))
			}
		})
	}
	queries.Wait()
	return context.Cause(ctx)
}

// isSameGeneration reports whether a session can move from one connection to another without [Source.checkGeneration].
func isSameGeneration(current, next net.Conn) bool {
	a, b := epochOf(current), epochOf(next)
	return a == b || a == 0 || b == 0
}

// epochOf returns the epoch that a node has reported, or zero.
func epochOf(conn net.Conn) (epoch uint64) {
	if dialed, ok := conn.(generational); ok {
		epoch, _ = dialed.Generation()
	}
	return epoch
}
