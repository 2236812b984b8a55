package call

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/iam"
)

// sharedFilesLifetime is how long a node reuses its list of shared file systems, because reading it queries all nodes.
const sharedFilesLifetime = 5 * time.Second

// sharedFiles caches the names of the S3 servers that serve a shared file system.
type sharedFiles struct {
	sync.Mutex
	names []string
	until time.Time
}

// IsOnSharedFiles reports whether file permissions also decide the requests to a bucket. bucket can be a pattern.
func (c *Request) IsOnSharedFiles(bucket string) bool {
	names := c.listSharedFiles()
	if record, isRecorded := c.View.Bucket(bucket); isRecorded && c.View.Store().Backends != nil && (c.Operator() || record.Account == c.Caller.Account) {
		return slices.Contains(names, record.BackendName())
	}
	return len(names) > 0
}

func (c *Request) listSharedFiles() []string {
	last := &c.Node.sharedFiles
	last.Lock()
	defer last.Unlock()
	if c.Node.Now().Before(last.until) {
		return last.names
	}
	var names []string
	for _, s := range c.FindSidecars(iam.SharedFilesBackend) {
		for _, g := range s.Status.Gateways {
			if g.Backend == iam.SharedFilesBackend {
				names = append(names, cmp.Or(g.Name, iam.MainBackend))
			}
		}
	}
	if c.Context.Err() == nil { // otherwise nodes are missing
		last.names, last.until = names, c.Node.Now().Add(sharedFilesLifetime)
	}
	return names
}
