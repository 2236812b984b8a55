package quarantine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// The limits of a review.
const (
	maxReviewCalls = 10_000
	maxReviewKeys  = 50               // whose accesses are searched
	maxReviewTime  = 15 * time.Second // for reading the audit log
	reviewPeriod   = 90 * 24 * time.Hour
)

// CallReader returns a page of the calls of a key and of the credentials that it issued, newest first. Zero starts at the end of the
// audit log, and next is zero after the last page. Without a key, selects chooses the calls.
type CallReader func(c *call.Call, key iam.AccessKeyID, selects func(*audit.Record) bool, before uint64) (calls []v1.AccountRecord, next uint64, err error)

// review returns what the leak has changed, and the credentials whose accesses are to be searched. The quarantine is already in
// effect, so a log that cannot be read is no error.
func (q *quarantine) review(read CallReader, credentials []v1.DerivedCredential) *v1.KeyReview {
	r := &v1.KeyReview{Since: q.Now.Add(-reviewPeriod).ISO(), Missing: []string{}}
	if q.leak.since != 0 {
		r.Since = q.leak.since.ISO()
	}
	keys := map[iam.AccessKeyID]bool{q.leak.Key: true}
	for _, x := range credentials {
		keys[x.ID] = true
	}
	calls, isComplete, err := q.readCalls(read)
	if err != nil {
		r.Missing = append(r.Missing, "The changes are unknown, as are the accesses of expired sessions: "+form.RefusalOf(err).Message)
	} else {
		r.Changes = []v1.AccountRecord{}
	}
	if err == nil && !isComplete {
		r.Missing = append(r.Missing, fmt.Sprintf("Only the newest %d calls were read. The audit log may have older ones.", len(calls)))
	}
	for _, record := range slices.Backward(calls) {
		if record.Request == q.ID || q.leak.since != 0 && !keys[record.AccessKey] && !q.leak.person.hasSignIn(record.AccessKey) { // its credential was issued before the period
			continue
		}
		for _, id := range append(record.Issued, record.AccessKey) { // they may have expired or been deleted since
			keys[id] = true
		}
		if record.Changed {
			r.Changes = append(r.Changes, record)
		}
	}
	delete(keys, "")
	delete(keys, q.leak.Key)
	r.Keys = []iam.AccessKeyID{}
	if p := q.leak.person; p == nil {
		r.Keys = append(r.Keys, q.leak.Key)
	} else {
		r.Missing = append(r.Missing, "Sign-ins that ended earlier and left no credential are not reviewed. Search the audit log and the activity for user "+p.users[0].Name+".")
	}
	r.Keys = append(r.Keys, slices.Sorted(maps.Keys(keys))...)
	if more := len(r.Keys) - maxReviewKeys; more > 0 {
		r.Keys = r.Keys[:maxReviewKeys]
		r.Missing = append(r.Missing, fmt.Sprintf("The accesses of %d more credentials were not searched. Search the activity of their users.", more))
	}
	return r
}

// isSignInCall reports whether a call was signed by a sign-in of the leak's person, or by a credential that one has issued.
func (q *quarantine) isSignInCall(r *audit.Record) bool {
	p := q.leak.person
	return p.hasSignIn(r.AccessKey) || slices.ContainsFunc(r.IssuedBy, p.hasSignIn)
}

// readCalls returns the calls since the leak, newest first.
func (q *quarantine) readCalls(read CallReader) (calls []v1.AccountRecord, isComplete bool, err error) {
	budget, cancel := context.WithTimeout(q.HTTP.Context(), maxReviewTime)
	defer cancel()
	for next := uint64(0); len(calls) < maxReviewCalls && budget.Err() == nil; {
		var page []v1.AccountRecord
		if _, err := q.WithinShare(func(c *call.Call) (_ any, err error) {
			page, next, err = read(c, q.leak.Key, q.isSignInCall, next)
			return nil, err
		}); err != nil {
			return nil, false, err
		}
		for _, r := range page {
			if at, _ := time.Parse(time.RFC3339, r.Time); iam.At(at) < q.leak.since {
				return calls, true, nil
			}
			calls = append(calls, r)
		}
		if next == 0 {
			return calls, true, nil
		}
	}
	return calls, false, nil
}
