package iam

import "crypto/sha256"

// AuditHead is a position in the store's audit log: the number of records up to it, and the head of their hash chain.
type AuditHead struct {
	Sequence uint64
	Hash     [sha256.Size]byte
}

// Next returns the position after one more record. Its hash is the SHA-256 of the previous hash and the record's text.
func (h AuditHead) Next(text []byte) AuditHead {
	sum := sha256.New()
	sum.Write(h.Hash[:])
	sum.Write(text)
	return AuditHead{h.Sequence + 1, [sha256.Size]byte(sum.Sum(nil))}
}

// AuditRecord is a record of the audit log, a JSON object, with the position after it. A record without text represents all
// records up to its position, which have been removed.
type AuditRecord struct {
	AuditHead
	Text []byte
}
