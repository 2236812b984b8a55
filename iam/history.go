package iam

import (
	"crypto/sha256"
	"encoding/hex"
)

// HistoryEntry holds the changes of one command. Every node stores it next to the audit log, so that a change can be
// inspected and undone.
type HistoryEntry struct {
	Index   Index  // of the Raft log entry
	Command uint32 // position of the command in that entry, from 0
	Time    Time   // by the clock of the node that proposed it
	Actor   ARN
	Call    []byte // audit record of the call, without its position in the log; empty for internal commands
	Changed []Changed
	// Silent has the former values of the other records that the command has changed and by which access is decided, from
	// [WholeHistoryLevel] on. They follow from a sign-in, a directory, other records or an upgrade, and are neither listed nor undone.
	// No record is in an entry twice. The entry that raises the store has the former [Level].
	Silent []Restored
}

// IsEmpty reports whether an entry has no records.
func (e *HistoryEntry) IsEmpty() bool { return len(e.Changed)+len(e.Silent) == 0 }

// HistoryCoverage is what a node's history lacks of the changes that affect one account.
type HistoryCoverage struct {
	Since    Time   // changes up to this time may be missing
	Trimmed  Time   // Since, if the size of the history is the cause; otherwise zero
	Restores []Time // when the node's files were replaced by an older copy, which lacked the changes since its own newest one
}

// Changed is a record before and after a command: Was is the change that undoes Is. Either is a deletion if the record did
// not exist at that time.
type Changed struct {
	Was, Is Change
	// Owner is the unique id of the user that the record describes, or that owns the access key or service account. A name would
	// be ambiguous, because names can be reused.
	Owner UniqueID
}

// Restore restores records completely, with their unique ids, secrets and versions. It fails if a record that they refer to
// was deleted or replaced. Expired and revoked sessions stay invalid.
type Restore struct{ Records []Restored }

// Restored is a record to restore, or the deletion of a record.
type Restored struct {
	Change Change
	Owner  UniqueID // see [Changed]
}

// Forget erases a deleted user, or a whole account, from the history of every node. Its only change to the state is to
// replace the erased ARNs in [Grantor] records with [Somebody]. The command itself stays in the history until all earlier
// entries have been removed, so it also reaches nodes that are offline now.
type Forget struct{ Gone []Forgotten }

// Forgotten is one identifier to erase: a unique id, an access key id, the name of a record, or the ARN of the actor of a
// change.
type Forgotten struct {
	Account AccountID
	Digest  string // see [DigestOf], so that the command does not retain the identifier; empty: the whole account
}

// DigestOf returns the hash of a string that the store must recognize but not retain.
func DigestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Changed returns g as the history encodes it: as the deletion of a record that did not exist.
func (g Forgotten) Changed() Changed {
	gone := Change{Delete: &Deletion{Table: TableUsers, Account: g.Account, Name: g.Digest}}
	if g.Digest == "" {
		gone.Delete = &Deletion{Table: TableAccounts, Name: string(g.Account)}
	}
	return Changed{Was: gone, Is: gone}
}

// Forgets reverses [Forgotten.Changed]. It returns false for other changes.
func (c *Changed) Forgets() (g Forgotten, is bool) {
	switch d := c.Is.Delete; {
	case c.Was.Delete == nil || d == nil:
		return g, false
	case d.Table == TableAccounts:
		return Forgotten{Account: AccountID(d.Name)}, true
	default:
		return Forgotten{Account: d.Account, Digest: d.Name}, true
	}
}

// Somebody replaces a forgotten actor in the history.
const Somebody ARN = "somebody who is forgotten"
