package iam

// Node holds the settings of a node that the store records in addition to its membership. A node without such settings has
// no record.
type Node struct {
	ID         string
	Site       string // location of the node; empty: not set
	NeverVotes bool
}

// PutNode records the site of a node and whether it never votes. If neither is set, the record is deleted.
type PutNode struct{ Node Node }

func (PutNode) command() {}

// SkipIndexes raises the store's index to at least To, and changes no record. Later entries continue from there.
type SkipIndexes struct{ To Index }

func (SkipIndexes) command() {}
