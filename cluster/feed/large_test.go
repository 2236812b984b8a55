package feed

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam/wire"
)

func TestAStepThatExceedsAFrameArrivesAsASnapshot(t *testing.T) {
	bubble(t, 0, func(t *testing.T, w *world, c *caller) {
		c.connected()
		ann, bob := user("ann"), user("bob")
		ann.User.Groups = []string{strings.Repeat("g", wire.MaxFrame/2)}
		bob.User.Groups = ann.User.Groups
		w.step(ann, bob)
		hear[wire.History](c)
		hear[wire.Hello](c)
		for left := int(hear[wire.SnapshotBegin](c).Records); left > 0; {
			left -= len(hear[wire.SnapshotChunk](c).Changes)
		}
		at := hear[wire.SnapshotEnd](c).Position
		hear[wire.SigningKeys](c)
		w.step(user("eve"))
		if d := hear[wire.Delta](c); d.Prev != at.Index {
			t.Errorf("after the snapshot at %d, the feed continues from %d", at.Index, d.Prev)
		}
	})
}
