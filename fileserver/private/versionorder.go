package private

import (
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// maxClockStep is how far the clock can step back without reordering versions. Without a limit, one upload under a wrong clock
// would put the dates of all its successors into the future.
const maxClockStep = 24*time.Hour + time.Minute

// newVersionID returns an ID that sorts after the versions of a key. current can be nil.
func (b *Backend) newVersionID(current *file, now time.Time) (ulid.ULID, error) {
	id, err := ulid.New(ulid.Timestamp(b.timeAfter(current, now)), ulid.DefaultEntropy())
	if err == nil && current != nil && current.versionID() != call.NullVersion && id.String() <= current.versionID() {
		err = id.SetTime(id.Time() + 1) // within a millisecond, the order can be random
	}
	return id, err
}

// timeAfter returns now, or a time just after the last change of a key if the clock has stepped back since.
func (b *Backend) timeAfter(current *file, now time.Time) time.Time {
	if current == nil {
		return now
	}
	id, err := ulid.Parse(current.versionID())
	latest := ulid.Time(id.Time())
	if err == nil && latest.Before(now) {
		return now
	}
	// The null version sorts by the times of replacement. An unreadable version must not fail the write.
	if ids, _ := b.noncurrentIDs(current); len(ids) > 0 {
		if previous, _ := b.loadFile(b.dirs.versionsOf(current.location).child(ids[0]), replacedAttribute); previous != nil {
			latest = later(latest, previous.replaced())
		}
	}
	if latest.Before(now) || latest.Sub(now) > maxClockStep {
		return now
	}
	return latest.Add(time.Millisecond)
}
