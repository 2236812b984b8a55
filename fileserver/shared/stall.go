//go:build linux

package shared

import (
	"container/list"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// maxStalled is the number of stalled accesses from which their buckets get no further requests. It is a small part of the
	// server's connections.
	maxStalled = 256
	// reportedStall is the multiple of the timeout after which a stalled access is a health condition. The sync of a large file can
	// exceed the timeout itself.
	reportedStall = 3
)

// stalls watches the running file accesses of all requests. It finds the hangs that the probe of a [volume] cannot: those of a mount
// deeper in a bucket, which the server's own account may be unable to reach, and those of writes only.
type stalls struct {
	timeout time.Duration // after which an access is stalled
	limit   int           // see [maxStalled]

	mu      sync.Mutex
	running list.List // of *fileAccess, the oldest first
}

type fileAccess struct {
	bucket, key string
	isWrite     bool
	began       time.Time
}

// watch runs f, which accesses the request's bucket and does not wait for the client.
func (r *request) watch(f func() error) error {
	s := &r.stalls
	s.mu.Lock()
	e := s.running.PushBack(&fileAccess{r.bucket, r.key, !r.isRead, time.Now()})
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.running.Remove(e)
	}()
	return f()
}

// watchedWriter watches each write to a file.
type watchedWriter struct {
	request *request
	file    io.Writer
}

func (w watchedWriter) Write(p []byte) (n int, err error) {
	err = w.request.watch(func() error {
		n, err = w.file.Write(p)
		return err
	})
	return n, err
}

// listOlderLocked returns the accesses that have been running for longer than age, the oldest first.
func (s *stalls) listOlderLocked(age time.Duration) (all []*fileAccess) {
	for e := s.running.Front(); e != nil && time.Since(e.Value.(*fileAccess).began) > age; e = e.Next() {
		all = append(all, e.Value.(*fileAccess))
	}
	return all
}

// rejects reports whether a request would probably stall too, while stalled ones already take the connections of other buckets.
func (s *stalls) rejects(bucket string, isWrite bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	stalled := s.listOlderLocked(s.timeout)
	return len(stalled) >= s.limit && slices.ContainsFunc(stalled, func(a *fileAccess) bool { return a.bucket == bucket && a.isWrite == isWrite })
}

// describeStalls returns a sentence for each bucket with an access that has stalled for long.
func (s *server) describeStalls() (causes []string) {
	s.stalls.mu.Lock()
	defer s.stalls.mu.Unlock()
	byBucket := map[string][]*fileAccess{}
	for _, a := range s.stalls.listOlderLocked(reportedStall * s.stalls.timeout) {
		byBucket[a.bucket] = append(byBucket[a.bucket], a)
	}
	for _, bucket := range slices.Sorted(maps.Keys(byBucket)) {
		oldest, kind := byBucket[bucket][0], "read"
		if oldest.isWrite {
			kind = "write"
		}
		causes = append(causes, fmt.Sprintf("the file system has not completed a %s at %.120q in the bucket %s for %v (stalled requests: %d)",
			kind, s.locate(bucket+"/"+oldest.key), bucket, time.Since(oldest.began).Round(time.Second), len(byBucket[bucket])))
	}
	return causes
}
