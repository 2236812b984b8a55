package iam

import (
	"crypto/sha256"
	"encoding/hex"
)

// HistoryEntry is what one command has changed, as every node keeps it beside the audit log. A change can be looked at and
// taken back by it.
type HistoryEntry struct {
	Index   Index  // of the entry of the log
	Command uint32 // which command of that entry, from 0
	Time    Time   // by the clock of the node that proposed it
	Actor   ARN
	Call    []byte // audit record of the call, without its place in the log; empty: the store did it by itself
	Changed []Changed
}

// Changed is a record before a command and behind it: Was is the change that takes Is back. Either deletes the record if there
// was or is none.
type Changed struct {
	Was, Is Change
	// Owner is the unique id of the user whom the record is about, or whose access key or service account it is. Names may come
	// to mean others.
	Owner UniqueID
}

// Restore puts records back as they were, with all that they had: unique ids, secrets and versions. It is refused if something
// that they refer to is gone, or has another meaning. Sessions that have ended stay ended.
type Restore struct{ Records []Restored }

// Restored is a record as it is to be, or the deletion of one.
type Restored struct {
	Change Change
	Owner  UniqueID // as that of [Changed]
}

// Forget has the histories of all nodes lose what they have of somebody who is gone, or of a whole account. It changes no state: as a
// change of its own, it is in the history until everything before it has left, and so reaches nodes that are off now.
type Forget struct{ Gone []Forgotten }

// Forgotten is one of the texts by which somebody is found: a unique id, an access key id, the name of a record or the ARN of who
// has made a change.
type Forgotten struct {
	Account AccountID
	Digest  string // see [DigestOf], so that the wish does not keep what it is about; empty: everything of the account
}

// DigestOf stands for a text that the store must recognise and is not to keep.
func DigestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Changed returns g as the history has it: as the deletion of what was not there.
func (g Forgotten) Changed() Changed {
	gone := Change{Delete: &Deletion{Table: TableUsers, Account: g.Account, Name: g.Digest}}
	if g.Digest == "" {
		gone.Delete = &Deletion{Table: TableAccounts, Name: string(g.Account)}
	}
	return Changed{Was: gone, Is: gone}
}

// Forgets returns what [Forgotten.Changed] was made of, if c is that.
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

// Somebody stands in the history for who has made a change and is forgotten.
const Somebody ARN = "somebody who is forgotten"
