// Package summary maintains the access summary: a bounded record of which actions each principal was allowed on which paths.
// Policy suggestions and replay read it.
//
// A sidecar records requests in a [Recorder] and reports the changes to its node, which merges them into a [Table]. Both hold an
// immutable, sorted list of rows per principal (rows.go), so a request that is already covered takes no lock and writes nothing.
// path.go generalizes keys to prefixes, and store.go enforces the memory limit.
//
// Rows only become wider. Where a request cannot be recorded at all, the day is recorded as dropped.
package summary
