package peer

import (
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
)

// Faults are the problems of a node's disk and files. The zero value means none, or a build that does not report them.
type Faults struct {
	// StalledSince is when a write began that the Raft log waits for, and that has not completed in time.
	StalledSince time.Time
	// SlowAppend is the average duration of the last minute's appends to the Raft log, if that is too long.
	SlowAppend time.Duration
	// LogError is why the Raft log has stopped permanently. The process is about to exit, unless its disk hangs.
	LogError string
	// DamagedSnapshot is the folder of the newest snapshot, if it is damaged or missing and has not been replaced yet.
	DamagedSnapshot string
	// DamagedHistory lists the history files that are damaged or missing and have not been repaired yet, oldest first.
	DamagedHistory []changes.Damage
	// HistoryTrimmed is the time of the newest change that the size limit has removed from the history before its retention ended.
	HistoryTrimmed iam.Time
	// HistoryError is why the newest changes are not written to the history.
	HistoryError string
	// ForwardingFails is set if the node leads, and cannot forward the audit log. The error stays in its log, because a URL can be a secret.
	ForwardingFails bool
	// Drift reports further conditions, such as a replaced binary, with one line "CODE: CAUSE" for each health condition.
	Drift string
}

// StopsLog reports whether the node cannot write its Raft log.
func (f *Faults) StopsLog() bool { return !f.StalledSince.IsZero() || f.LogError != "" }
