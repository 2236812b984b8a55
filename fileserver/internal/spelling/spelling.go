// Package spelling keeps a key from reaching the file of another key on a file system that ignores letter case.
package spelling

import (
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

// lifetime is how long a rename by another program can go unnoticed.
const lifetime = 5 * time.Second

// Conflict is the message for a write with another spelling.
const Conflict = "The disk of the S3 server ignores letter case, and has this key or one of its folders in another spelling. " +
	"Use that spelling, or move the data to a case-sensitive file system."

// Cache has the spellings of recently listed paths, so that not every request reads its folders. The zero value is empty.
type Cache struct {
	mu      sync.Mutex
	exact   map[string]string // paths by their lower case
	expires time.Time
}

// IsListed reports whether the folder of a path has its last name in exactly this spelling. list returns the names in that folder.
func (c *Cache) IsListed(name string, list func() ([]string, error)) (bool, error) {
	if c.isKnown(name) {
		return true, nil
	}
	paths, err := list()
	if err != nil {
		return false, err
	}
	dir, _ := path.Split(name)
	for i := range paths {
		paths[i] = dir + paths[i]
	}
	c.Record(paths...)
	return slices.Contains(paths, name), nil
}

func (c *Cache) isKnown(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.exact[strings.ToLower(name)] == name && time.Now().Before(c.expires)
}

// Record replaces the cached spellings of paths. A write calls it for each path that it creates.
func (c *Cache) Record(paths ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); now.After(c.expires) {
		c.exact = map[string]string{}
		c.expires = now.Add(lifetime)
	}
	for _, name := range paths {
		c.exact[strings.ToLower(name)] = name
	}
}
