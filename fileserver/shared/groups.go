//go:build linux

package shared

import (
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	groupLifetime  = time.Minute
	maxCachedUsers = 4096
)

// groupCache holds the supplementary groups of recent callers.
type groupCache struct {
	lookups singleflight.Group

	mu    sync.Mutex
	users map[int]cachedGroups
}

type cachedGroups struct {
	groups  []int
	expires time.Time
}

// get returns those groups of a user on this host that are allowed.
func (c *groupCache) get(uid int, allows func(gid int) bool) ([]int, error) {
	if groups, ok := c.load(uid, time.Now()); ok {
		return groups, nil
	}
	groups, err, _ := c.lookups.Do(strconv.Itoa(uid), func() (any, error) {
		groups, err := lookUpGroups(uid, allows)
		if err == nil {
			c.store(uid, groups, time.Now())
		}
		return groups, err
	})
	return groups.([]int), err
}

func (c *groupCache) load(uid int, now time.Time) ([]int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := c.users[uid]
	return cached.groups, now.Before(cached.expires)
}

func (c *groupCache) store(uid int, groups []int, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users == nil {
		c.users = map[int]cachedGroups{}
	}
	for other := range c.users { // in random order
		if len(c.users) < maxCachedUsers {
			break
		}
		delete(c.users, other)
	}
	c.users[uid] = cachedGroups{groups, now.Add(groupLifetime)}
}
