package history

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/bucket"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// The store has only a record of a bucket, with its owner and policy. The S3 server has the bucket for as long as the record of its
// creation exists, and a bucket without a record belongs to the first account.

// createsBucket reports whether a change records a new bucket. Otherwise a new record is that of a bucket which the S3 server
// already had: the operator assigned the bucket, or set its policy.
func (s *viewer) createsBucket(e *iam.HistoryEntry, r *iam.Changed) bool {
	b, first := r.Is.Bucket, s.View.Store().Account
	if b == nil || r.Was.Delete == nil {
		return false
	}
	if b.CreateRequest != "" || e.Actor.Account() != first {
		return true
	}
	return b.Account == first && b.Policy == "" && b.LogsReadsSince == 0 && describe(e).Action != v1.AssignBucket.Pattern // as a sidecar reports it
}

func (s *viewer) createsAnyBucket(e *iam.HistoryEntry) bool {
	return slices.ContainsFunc(e.Changed, func(r iam.Changed) bool { return s.createsBucket(e, &r) })
}

// withUnrecordedBuckets replaces the missing side of removed or added bucket records by a bucket of the first account, for
// changes that neither delete nor create the bucket itself.
func (s *viewer) withUnrecordedBuckets(changed []iam.Changed, removed, added bool) []iam.Changed {
	changed = slices.Clone(changed)
	unrecorded := func(b *iam.Bucket) iam.Change {
		return iam.Change{Bucket: &iam.Bucket{Name: b.Name, Account: s.View.Store().Account}}
	}
	for i := range changed {
		switch r := &changed[i]; {
		case removed && r.Was.Bucket != nil && r.Is.Delete != nil:
			r.Is = unrecorded(r.Was.Bucket)
		case added && r.Is.Bucket != nil && r.Was.Delete != nil:
			r.Was = unrecorded(r.Is.Bucket)
		}
	}
	return changed
}

// ownerName returns the account of a bucket, or a placeholder if the caller is not allowed to see it.
func (s *viewer) ownerName(b *iam.Bucket) string {
	if b.Account != s.Caller.Account && !s.Operator() {
		return string(otherAccount)
	}
	return string(b.Account)
}

// blockOf lists the settings of a bucket's public access block that are on. It is empty if the bucket has no block.
func blockOf(b *iam.Bucket) string {
	if b == nil {
		return ""
	}
	_, block := bucket.OwnPolicy(b.Policy)
	if block == nil {
		return ""
	}
	var on []string
	for field, value := range reflect.ValueOf(*block).Fields() {
		if value.Kind() == reflect.Bool && value.Bool() {
			on = append(on, field.Name)
		}
	}
	return cmp.Or(strings.Join(on, ", "), "nothing blocked")
}

func readLoggingOf(b *iam.Bucket) string {
	if b == nil || b.LogsReadsSince == 0 {
		return "off"
	}
	return "on"
}

// planBucket returns the bucket to restore, with the statement for the public access blocks that will apply. The bucket's own
// block changes only when a change of that block is undone, never by a restore from a backup.
func (u *undoer) planBucket(t *target) (iam.Change, error) {
	b := bucket.Bucket{Bucket: *t.to.Bucket}
	own, block := bucket.OwnPolicy(b.Policy)
	switch {
	case t.now.Bucket != nil && len(u.chosen) == 0:
		_, block = bucket.OwnPolicy(t.now.Bucket.Policy)
	case t.now.Bucket == nil && !slices.Contains(u.notes, bucketRestoreNote):
		u.notes = append(u.notes, bucketRestoreNote)
	}
	var err error
	if t.now.Bucket == nil || own != ownPolicy(t.now.Bucket) {
		err = bucket.CheckPublic(u.Call, &b, own, block)
	}
	err = cmp.Or(err, bucket.SetPolicy(u.Call, &b, own, block))
	return iam.Change{Bucket: &b.Bucket}, err
}

const bucketRestoreNote = "Only the owner and the policy of a bucket are restored. A bucket or objects that were deleted from the S3 server stay deleted."

func isPlacedDifferently(a, b *iam.Bucket) bool {
	return a.Backend != b.Backend || a.Frozen != b.Frozen
}
