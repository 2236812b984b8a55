package iam

// Node is what a store knows of one of its nodes beside its membership, as the node's settings say it. A node whose settings say
// nothing of the kind has no record.
type Node struct {
	ID         string
	Site       string // where it stands; empty: it does not say
	NeverVotes bool
}

// PutNode records the site of a node and whether it may vote. With neither, the record is deleted.
type PutNode struct{ Node Node }

func (PutNode) command() {}
