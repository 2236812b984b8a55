package fsm

// A store that is kept after a split brain must continue above the indexes of the abandoned store, which clients have seen.
// A running Raft log cannot have a gap, so the state's index is that of the log entry plus the number of skipped indexes.

import "github.com/doorward/doorward/iam"

// Skipped returns by how much the state's index exceeds that of the log. Only the owner calls it.
func (m *Machine) Skipped() iam.Index { return m.skipped }

// skipIndexes changes no record: see [Machine.raiseIndex].
func (*step) skipIndexes(iam.SkipIndexes) *iam.Error { return nil }

// raiseIndex moves the entry that is being applied to a later index, together with its earlier commands.
func (m *Machine) raiseIndex(a *Applied, to iam.Index) {
	if to <= a.Index {
		return
	}
	for i := range a.Results {
		if a.Results[i].Index == a.Index {
			a.Results[i].Index = to
		}
	}
	for i := range a.History {
		a.History[i].Index = to
	}
	m.skipped, a.Index = m.skipped+to-a.Index, to
}
