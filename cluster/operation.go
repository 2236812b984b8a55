package cluster

import (
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// Operation is a change that an operator makes on a node's host, and not through the API.
type Operation struct {
	Action   string // Restore, Recover or ReplaceRootKey
	Sequence uint64 // of its audit record; zero if the state machine assigns it

	Until   iam.Time          // of a restore or recovery: later changes are lost
	Covered uint64            // of a restore: the last audit record whose change the backup has
	Missing uint64            // of a recovery: the number of the newest audit records that the node has not copied
	Node    string            // that has replaced the root key
	Issued  []iam.AccessKeyID // the new root key
}

// recordsOperations reports whether the node writes audit records of operations. The state of the first release has no audit log.
func (c *Config) recordsOperations(v *state.View) bool {
	return c.Audit != nil && c.EncodeOperation != nil && v.Level() >= wire.LevelOf(iam.PutRecords{})
}

// recordOffline appends the record of a restore or recovery to the open audit log and to the state, before that state becomes
// the store's first snapshot. The node is then the only member, so every other node receives this position with the snapshot,
// and copies the record.
func (c *Config) recordOffline(m *fsm.Machine, o Operation) error {
	if !c.recordsOperations(m.View()) {
		return nil
	}
	head := m.Audit().Head
	if err := c.Audit.Rewind(head.Sequence); err != nil { // an interrupted recovery has left its record
		return err
	}
	o.Sequence = head.Sequence + 1
	o.Missing = head.Sequence - c.Audit.Place().Sequence
	text := c.EncodeOperation(o)
	if err := c.Audit.Put([]iam.AuditRecord{{AuditHead: head}, {AuditHead: head.Next(text), Text: text}}); err != nil {
		return err
	}
	m.ContinueAudit(head.Next(text))
	return c.Audit.Sync()
}
