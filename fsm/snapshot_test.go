package fsm

import (
	"bytes"
	"testing"

	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

func TestASnapshotWithADamagedRequestIsNotIntact(t *testing.T) {
	m := newSession(t).machine
	m.requests.push(wire.Request{ID: [16]byte{1}, Index: 1})
	s := m.Snapshot()
	if !s.IsIntact() {
		t.Fatal("a new snapshot is not intact")
	}
	last := s.requests.end - 1
	s.requests.chunks[last/requestChunk][last%requestChunk].Index ^= 2
	if err := New().Restore(bytes.NewReader(snapshotBytes(t, m)), state.InTurn); err == nil || s.IsIntact() {
		t.Errorf("reading it returns %v, and IsIntact %t", err, s.IsIntact())
	}
}
