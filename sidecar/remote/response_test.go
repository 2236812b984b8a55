package remote

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// subscribe follows the first node until the end of the test.
func (f *follower) subscribe(t *testing.T) *node {
	go f.Follow(t.Context(), wire.Position{Epoch: 1, Index: 4}, discard)
	n := <-f.nodes
	hear[wire.Subscribe](n)
	synctest.Wait()
	return n
}

// Its zero value would be a signing key that every client can guess, or an index that every view has reached.
func TestAResponseOfTheWrongTypeIsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower(t, "a")
		n := f.subscribe(t)
		go func() {
			n.say(wire.Pong{Nonce: hear[wire.AskKey](n).Nonce})
			n.say(wire.Key{Nonce: hear[wire.Confirm](n).Nonce})
			n.say(wire.Key{Nonce: hear[wire.BucketChanged](n).Nonce})
		}()
		if _, err := f.SigningKey(t.Context(), "AKIA", wire.Scope{}); err == nil {
			t.Error("an index is accepted as a signing key")
		}
		if _, err := f.Confirm(t.Context()); err == nil {
			t.Error("a signing key is accepted as an index")
		}
		if _, err := f.BucketChanged(t.Context(), "", "bucket", "AKIA", false); err == nil {
			t.Error("a signing key acknowledges a bucket report")
		}
	})
}

// Such a node may be partitioned from a leader that revokes credentials.
func TestANodeThatCannotConfirmIsLeftIfThereIsAnother(t *testing.T) {
	for _, addresses := range [][]string{{"a"}, {"a", "b"}} {
		synctest.Test(t, func(t *testing.T) {
			f := newFollower(t, addresses...)
			n := f.subscribe(t)
			go f.Confirm(t.Context())
			n.say(wire.Refused{Nonce: hear[wire.Confirm](n).Nonce, Code: iam.ServiceUnavailable})
			time.Sleep(doubt + time.Millisecond)
			n.say(wire.Pong{})
			synctest.Wait()
			if hasLeft := f.Node() == ""; hasLeft != (len(addresses) > 1) {
				t.Errorf("with the nodes %q, the sidecar follows %q", addresses, f.Node())
			}
		})
	}
}
