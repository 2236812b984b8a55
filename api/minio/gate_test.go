package minio

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestOneBodyAtATime sends a flood and counts how many bodies are worked on at once, and how
// many requests wait.
func TestOneBodyAtATime(t *testing.T) {
	var g Gate
	var working, most, done int // while it is one's turn
	var all sync.WaitGroup
	refused := 0
	for range 10 * maxQueued {
		leave, err := g.Enter("AKIAFLOOD")
		if err != nil {
			refused++
			continue
		}
		all.Go(func() {
			defer leave()
			_, err := g.Do(t.Context(), func() ([]byte, error) {
				working++
				most = max(most, working)
				done++
				working--
				return nil, nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if most != 1 || done+refused != 10*maxQueued {
		t.Errorf("%d bodies at once; %d done and %d refused of %d", most, done, refused, 10*maxQueued)
	}
}

// TestOneCallerLeavesRoomForOthers fills the places of one access key.
func TestOneCallerLeavesRoomForOthers(t *testing.T) {
	var g Gate
	var leaves []func()
	enter := func(key iam.AccessKeyID) bool {
		leave, err := g.Enter(key)
		if err == nil {
			leaves = append(leaves, leave)
		} else if !errors.Is(err, ErrBusy) {
			t.Error(err)
		}
		return err == nil
	}
	for range maxQueuedPerKey {
		if !enter("AKIAFLOOD") {
			t.Fatal("refused too early")
		}
	}
	if enter("AKIAFLOOD") || !enter("AKIAOTHER") {
		t.Error("one caller has the place of others")
	}
	for _, leave := range leaves {
		leave()
	}
	if !enter("AKIAFLOOD") || len(g.waiting) != 1 {
		t.Errorf("places are not given back: %v", g.waiting)
	}
}

func TestGateSkipsDisconnectedClient(t *testing.T) {
	var g Gate
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := g.Do(ctx, func() ([]byte, error) { t.Error("worked"); return nil, nil }); err == nil {
		t.Error("no error")
	}
}
