package feed

import (
	"testing"
	"time"
)

func TestAFollowerWithAHungDiskMayServeAfterItHasLeft(t *testing.T) {
	now := time.Now()
	g := newFollowers(func() time.Time { return now })
	m := g.join(Follower{Name: "s3-1", Serves: true})
	now = now.Add(time.Hour)
	current := now
	m.sent.Store(5)
	g.told(m, 5)
	now = now.Add(time.Minute)
	g.told(m, 6) // which it never receives
	g.leave(m)
	if got := g.list()[0].Proved; !got.Equal(current) {
		t.Errorf("its state counts as current until %v, want %v", got, current)
	}
}
