package raft

import (
	"testing"

	hraft "github.com/hashicorp/raft"
)

// TestAnEntryIsWrittenInItsTermAlone writes entries as the library does that proposes them in one
// term and may write them in a later one.
func TestAnEntryIsWrittenInItsTermAlone(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		written  uint64
		commands int
	}{"in its term": {7, 1}, "after an election": {9, 0}} {
		data, extensions := sealEntry([][]byte{[]byte("command")})
		log := &hraft.Log{Index: 1, Term: row.written, Type: hraft.LogCommand, Data: data, Extensions: appendExpectedTerm(7, extensions)}
		enforceTerm([]*hraft.Log{log})
		if commands, err := openEntry(log); err != nil || len(commands) != row.commands {
			t.Errorf("%s: %d commands, %v", name, len(commands), err)
		}
	}
}
