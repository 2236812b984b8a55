package raft

import (
	"errors"
	"fmt"

	"github.com/doorward/doorward/internal/platform"
)

// What a call may fail with. Those of the first group say that nothing happened,
// so that the same command may be proposed again, here or at another node.
var (
	// ErrNotLeader: another node leads, or none does, or this one does not run yet. Ask
	// [Node.Leader] where to go.
	ErrNotLeader = errors.New("raft: this node is not the leader")
	// ErrOverloaded: too many commands or bytes are in flight. Wait and try again.
	ErrOverloaded = errors.New("raft: too many commands in flight")
	// ErrDiskFull: too little room is left for more log. Reads go on; writes do when
	// there is room again.
	ErrDiskFull = errors.New("raft: disk full, writes are rejected")
	// ErrDiskStalled: the disk has not completed a write for Config.StallLimit. Use another node. [Node.Run] returns
	// it only if the node was told to stop meanwhile.
	ErrDiskStalled = errors.New("raft: disk stalled")
	// ErrTooLarge: the command is larger than Config.MaxCommand.
	ErrTooLarge = errors.New("raft: command is too large")
	// ErrStopped: the node is closed, or has stopped itself.
	ErrStopped = errors.New("raft: node has stopped")
	// ErrCancelled: the caller's context ended before the command left the queue.
	ErrCancelled = errors.New("raft: cancelled before it was proposed")

	// ErrUnknownOutcome: the command may have been committed, may be later, or never.
	// It must not be proposed again unless the state machine recognises repetitions.
	ErrUnknownOutcome = errors.New("raft: the outcome of the command is not known")
)

// Why a node stops itself. [Node.Run] returns one of these, wrapped.
var (
	// ErrDiskFailed: a write or sync failed. What the kernel kept of it is not known,
	// so it is never tried again in this process (hashicorp/raft#614).
	ErrDiskFailed = errors.New("raft: disk failed")
	// ErrCorrupt: bytes in the log are not what was written. Going on would diverge.
	ErrCorrupt = errors.New("raft: corrupt data")
	// ErrMachine: the state machine could not apply a committed entry.
	ErrMachine = errors.New("raft: state machine failed")
	// ErrRestart: the node is sound but has to be opened again to go on.
	ErrRestart = errors.New("raft: node has to be started again")
)

// A CorruptError refuses to start on damaged files. It names the file and the way
// out.
type CorruptError struct {
	Path   string
	Detail string
	Remedy string
}

// newCorruptError returns a [CorruptError], unless the cause is a failed file call, after which the file may be intact.
func newCorruptError(path string, cause error, remedy string) error {
	if platform.IsFileFailure(cause) {
		return fmt.Errorf("raft: %w", cause)
	}
	return &CorruptError{path, cause.Error(), remedy}
}

// Error returns the three on one line.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s is damaged: %s; %s", e.Path, e.Detail, e.Remedy)
}

// Is makes a CorruptError an [ErrCorrupt].
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }
