package cluster

import "testing"

// No known command panics in the state machine. If one did, a replica without a logger would crash every node at every replay.
func TestTheReplicaCanLogAFailedCommand(t *testing.T) {
	t.Parallel()
	s := start(t, fast(t, t.TempDir()))
	if s.replica.log == nil || s.replica.log != s.log {
		t.Error("the replica does not have the node's logger")
	}
}
