// Package audit records administrative calls in files of a node, in a hash chain that
// shows any change.
//
// A file holds JSON Lines, an [Entry] each: the record as it was written, and the
// SHA-256 of the hash before it and the record's bytes. Whoever keeps a hash
// elsewhere can prove with [Verify] that everything up to it is as it was.
//
// The cluster has one log, which each node derives from the Raft log, so all nodes have
// the same records and hashes. [Store] (store.go) is a node's copy. The record of a change
// is part of the change's Raft entry. [Recorder] (recorder.go) batches the records of calls
// that changed nothing.
//
// Start with [Record], then [Log] (log.go), which writes the files, and [Verify] (verify.go).
package audit
