package call

import (
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// followGap is the maximum pause between two requests of a client that follows the audit log.
const followGap = time.Minute

// follower is a client that reads the audit log from a position.
type follower struct {
	from uint64 // the sequence number before the first record that was read
	last time.Time
}

// followerKey identifies a follower by access key, account and filter.
type followerKey struct {
	by     iam.AccessKeyID
	of     iam.AccountID
	filter string
}

// followers tracks the clients that read the audit log. Following the log, or paging back through it, is audited as one call, however
// many requests it takes. Otherwise each poll would create a new record to show.
type followers struct {
	mu  sync.Mutex
	all map[followerKey]follower
}

// Follow records that the call has read the audit log after the sequence number first, with a filter.
func (c *Call) Follow(filter string, first uint64) {
	c.IsAudited = c.Node.followers.covers(followerKey{c.Caller.KeyID, c.Caller.Account, filter}, c.Form, first, c.Now.Go())
}

// covers reports whether a read after the sequence number first continues a call that is already audited: it follows the log from that
// call's position, or pages back from there.
func (f *followers) covers(key followerKey, asked form.Values, first uint64, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.all, func(_ followerKey, old follower) bool { return now.Sub(old.last) > followGap })
	known, found := f.all[key]
	back, _ := strconv.ParseUint(asked["before"], 10, 64)
	more := found && (asked["after"] != "" && first >= known.from || back > known.from)
	if !more || first < known.from {
		known.from = first
	}
	known.last = now
	if f.all == nil {
		f.all = map[followerKey]follower{}
	}
	f.all[key] = known
	return more
}
