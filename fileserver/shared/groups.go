//go:build linux

package shared

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

// idProgram reports the groups of a user. A program without cgo sees only /etc/group, and neither SSSD nor LDAP.
const idProgram = "/usr/bin/id"

const (
	groupLifetime      = time.Minute
	groupLookupTimeout = 10 * time.Second
	maxCachedUsers     = 4096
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

func lookUpGroups(uid int, allows func(gid int) bool) (groups []int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), groupLookupTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, idProgram, "-G", strconv.Itoa(uid))
	out, err := command.Output()
	if err != nil && command.ProcessState.ExitCode() != 1 { // 1: the host does not have the user
		return nil, fmt.Errorf("look up the groups of uid %d: %v", uid, err)
	}
	for field := range strings.FieldsSeq(string(out)) {
		if gid, err := strconv.Atoi(field); err == nil && allows(gid) {
			groups = append(groups, gid)
		}
	}
	return groups, nil
}
