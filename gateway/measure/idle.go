package measure

import "sync"

// IdleBuckets holds the buckets that have received no write since their last measurement began. It has its own lock, so that a
// request never waits for the scheduler. The zero value is ready to use.
type IdleBuckets struct {
	mu    sync.Mutex
	names map[string]bool
}

// Remove records that the size of a bucket may have changed.
func (i *IdleBuckets) Remove(bucket string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.names, bucket)
}

func (i *IdleBuckets) add(bucket string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.names == nil {
		i.names = map[string]bool{}
	}
	i.names[bucket] = true
}

func (i *IdleBuckets) has(bucket string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.names[bucket]
}
