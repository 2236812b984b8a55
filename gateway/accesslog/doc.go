// Package accesslog records what each request did to which object, stores these events in a bucket, and searches them.
//
// [Log.Record] turns a request into events (request.go) and appends them to a bounded buffer (buffer.go); it never waits for the
// bucket. [Log.Run] stores the buffer as immutable objects of gzipped JSON lines (layout.go). There is no index: a search reads the
// objects of one account and period, newest first (search.go). A follower reads the batches that its cursor does not cover (follow.go).
// An account with a storage quota has a budget for its changes (budget.go), and one for the reads that it has turned on (reads.go).
//
// No event is lost silently. Dropped events are counted, and the counts are stored like events. Each process also maintains a status
// object with the time up to which it has stored everything, and moves it when it stops cleanly. A search reports every remaining
// status object as a gap (status.go). The bucket also records which reads each process logged, and which days were deleted (coverage.go).
// A process notices that the bucket was replaced by an older copy, and records a gap (restored.go).
//
// The log is on while its bucket belongs to an account that is dedicated to it, which a gateway looks up in its sidecar. The store
// authorizes searches (route.go).
package accesslog
