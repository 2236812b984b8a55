package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/peer"
)

// maxClockSkew is the maximum clock skew between a node and the majority. Request signatures are valid for 15
// minutes.
const maxClockSkew = 5 * time.Minute

// majorityTime returns the median time of the members' clocks, given their offsets from now in ahead. It returns
// zero unless a majority of the members is within maxClockSkew of the median.
func majorityTime(now time.Time, ahead []time.Duration, members int) time.Time {
	slices.Sort(ahead)
	middle, agree := ahead[len(ahead)/2], 0
	for _, a := range ahead {
		if (a - middle).Abs() <= maxClockSkew {
			agree++
		}
	}
	if agree <= members/2 {
		return time.Time{}
	}
	return now.Add(middle)
}

// time returns the majority's time, or zero if it is unknown. The time since the last poll is measured with the
// monotonic clock, because the wall clock may have been set.
func (h *healths) time() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.common.IsZero() {
		return h.common
	}
	return h.common.Add(time.Since(h.asked))
}

// compareClock records this node's clock skew against the majority time that the leader reports. It does nothing
// if the leader has no majority time yet.
func (n *selfCheck) compareClock(leader peer.Health) {
	if leader.Common.IsZero() {
		return
	}
	ahead := n.cfg.Now().Sub(leader.Common)
	if ahead.Abs() <= maxClockSkew {
		ahead = 0
	}
	n.ahead.Store(int64(ahead))
}

func (n *selfCheck) isClockWrong() bool { return n.ahead.Load() != 0 }

// rejectWrongClock returns [ErrClockWrong] if this node's clock is wrong and another node is healthy. The time in a command or a
// certificate would outlast the correction of the clock.
func (n *selfCheck) rejectWrongClock() error {
	if skew := n.describeClockSkew(); skew != "" && n.IsReplaceable() {
		return fmt.Errorf("%w: %s, or use another node", ErrClockWrong, skew)
	}
	return nil
}

// describeClockSkew describes this node's clock skew, or returns "" if the skew is within the limit.
func (n *selfCheck) describeClockSkew() string {
	ahead, which := time.Duration(n.ahead.Load()), "ahead of"
	if ahead == 0 {
		return ""
	}
	if ahead < 0 {
		which = "behind"
	}
	return fmt.Sprintf("the clock of this node is %v %s the clocks of the other nodes: correct it (timedatectl)", ahead.Abs().Round(time.Minute), which)
}
