package fsm

import (
	"fmt"
	"io"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// Snapshot is a machine as it was at one moment. Taking one costs nothing, and
// writing it does not hold the machine up.
type Snapshot struct {
	view     *state.View
	time     iam.Time
	requests captured
	sum      state.Sum // of the requests
	audit    wire.Audit
	skipped  iam.Index
}

// Snapshot captures the machine. Only the owner calls it.
func (m *Machine) Snapshot() *Snapshot {
	return &Snapshot{m.View(), m.time, m.requests.capture(), m.requests.sum, m.audit, m.skipped}
}

// View returns the view that the snapshot is of.
func (s *Snapshot) View() *state.View { return s.view }

// Time returns the newest time by which a command was proposed.
func (s *Snapshot) Time() iam.Time { return s.time }

// Audit returns how far the audit log had come.
func (s *Snapshot) Audit() wire.Audit { return s.audit }

// IsIntact is [state.View.IsIntact], and covers the remembered requests too. A snapshot that is not intact cannot be read back.
func (s *Snapshot) IsIntact() bool {
	var sum state.Sum
	for r := range s.requests.all() {
		sum = sum.Add(r.Sum())
	}
	return sum == s.sum && s.view.IsIntact()
}

// Write writes the snapshot. Term is that of the entry at the view's index, for
// those who inspect the file; zero if it is not known.
func (s *Snapshot) Write(w io.Writer, term uint64, records ...iam.AuditRecord) error {
	return s.WriteBackup(w, term, nil, nil, records...)
}

// WriteBackup is [Snapshot.Write] followed by an attachment, which may be empty, and the MACs of signer, if it is not nil.
func (s *Snapshot) WriteBackup(w io.Writer, term uint64, signer *wire.Signer, attachment []byte, records ...iam.AuditRecord) error {
	h := wire.Header{Term: term, FeatureLevel: s.view.Level(), Time: s.time, RequestSum: s.sum, Audit: s.audit, Skipped: s.skipped}
	return wire.WriteBackup(w, h, s.view, s.requests.count(), s.requests.all(), signer, attachment, records...)
}

// Restore makes the machine what a snapshot says, or leaves it as it is: the
// snapshot is built aside, verified, and put in place at once.
func (m *Machine) Restore(r io.Reader, together state.Together) error {
	s, err := wire.ReadSnapshot(r, together)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	m.Load(s)
	return nil
}

// Load makes the machine what a snapshot that was read says.
func (m *Machine) Load(s *wire.Snapshot) {
	m.requests = newRequests()
	for _, q := range s.Requests {
		m.requests.push(q)
	}
	m.time, m.audit, m.skipped = s.Header.Time, s.Header.Audit, s.Header.Skipped
	m.view.Store(s.View)
}

// BeginEpoch makes what follows another history than what anybody has heard of it:
// after a backup was restored, or a log was cut off. Only the owner calls it, and not
// while the machine takes part in a log. Of two histories the one that began later counts,
// whatever the clock says. A store below [iam.HistoryLevel] cannot record when, so the state is first raised to a level that the
// only member supports.
func (m *Machine) BeginEpoch(epoch uint64, now iam.Time, level uint16) {
	next := m.View().Edit()
	raise := step{view: next.Peek(), now: m.time, proposed: m.time}
	_ = raise.do(iam.RaiseLevel{Level: level}) // fails only before the store is initialized
	persons := raise.findChangedPersons()
	raise.applyTo(next)
	raise.linkPersons(next, persons)
	v := next.View(m.View().Index())
	store := v.Store()
	store.Epoch = epoch
	if v.Level() >= iam.HistoryLevel {
		store.Began = max(now, store.Began+1)
	}
	m.view.Store(v.Apply(v.Index(), []iam.Change{{Store: &store}}))
}

// SkipTo moves the machine to a later index, at which a new log starts, without changing its records. It has the same rules as
// [Machine.BeginEpoch].
func (m *Machine) SkipTo(index iam.Index) {
	m.view.Store(m.View().Apply(index, nil))
	m.skipped = 0
}
