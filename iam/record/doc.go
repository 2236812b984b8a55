// Package record declares the fields of every stored record: their feature level, their aspect for the guard, the copies that
// include them, and their use by sidecars. It also encodes them for the log, snapshots, the feed, checksums and the packed
// records of sidecars.
//
// The replicated fields of each level after [iam.BaseLevel] have their own checksum, which is appended to the frames of the feed. A
// sidecar verifies the levels that it supports, and loads a snapshot if it lacks fields after an upgrade. This covers fields, not
// tables: released sidecars reject an unknown table. e2e/newfield adds fields in this way, and runs the released sidecars against them.
//
// To add a field, start with declarations.go.
package record
