//go:build linux

package shared

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

const (
	groupLifetime   = time.Minute
	failureLifetime = 3 * time.Second // of a lookup that has failed, or has found no user
	maxCachedUsers  = 1 << 16
)

// groupCache holds the supplementary groups of recent callers.
type groupCache struct {
	lookups singleflight.Group

	mu    sync.Mutex
	users map[int]cachedGroups
}

type cachedGroups struct {
	groups  []int // of the last lookup that has found the user
	err     error // why the user's requests fail
	expires time.Time
}

var errNoGroups = fault.New("ServiceUnavailable", http.StatusServiceUnavailable,
	"The file server cannot look up your groups. An administrator finds the cause with doorward status.")

// get returns those groups of a user on this host that are allowed, or an S3 error.
func (c *groupCache) get(uid int, allows func(gid int) bool) ([]int, error) {
	cached, isFresh := c.load(uid, time.Now())
	if !isFresh {
		result, _, _ := c.lookups.Do(strconv.Itoa(uid), func() (any, error) {
			groups, err := lookUpGroups(uid, allows)
			return c.store(uid, groups, err, time.Now()), nil
		})
		cached = result.(cachedGroups)
	}
	if cached.err != nil {
		return nil, errNoGroups
	}
	return cached.groups, nil
}

func (c *groupCache) load(uid int, now time.Time) (_ cachedGroups, isFresh bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := c.users[uid]
	return cached, now.Before(cached.expires)
}

// store records the result of a lookup. A user who had groups must not continue without them: listings would omit their folders.
func (c *groupCache) store(uid int, groups []int, err error, now time.Time) cachedGroups {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := cachedGroups{groups, nil, now.Add(groupLifetime)}
	if err != nil {
		cached = cachedGroups{c.users[uid].groups, err, now.Add(failureLifetime)}
	}
	if errors.Is(err, errUnknownUser) && len(cached.groups) == 0 {
		cached.err = nil
	}
	if c.users == nil {
		c.users = map[int]cachedGroups{}
	}
	for other := range c.users { // in random order
		if len(c.users) < maxCachedUsers {
			break
		}
		delete(c.users, other)
	}
	c.users[uid] = cached
	return cached
}

// describeFailures returns a sentence for each user whose requests fail. It repeats their lookups in the background, so that the
// condition ends without a further request.
func (c *groupCache) describeFailures(allows func(gid int) bool) (causes []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var failed []int
	for uid, cached := range c.users {
		if cached.err != nil {
			failed = append(failed, uid)
			causes = append(causes, cached.err.Error())
		}
	}
	c.lookups.DoChan("failed", func() (any, error) {
		for _, uid := range failed {
			_, _ = c.get(uid, allows)
		}
		return nil, nil
	})
	slices.Sort(causes)
	return causes
}
