package state

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// LevelSums holds a [Sum] for each feature level after [iam.BaseLevel], over the replicated fields that the level introduced. A
// sidecar verifies the levels that it supports. Each sum has 16 bytes, and trailing zero sums are omitted, so that equal sums are
// equal strings.
type LevelSums string

const sumSize = 16

var zeroSum = strings.Repeat("\x00", sumSize)

// UpTo returns the sums that a build with the given feature level computes.
func (s LevelSums) UpTo(level uint16) LevelSums {
	s = s[:min(len(s), max(int(level)-iam.BaseLevel, 0)*sumSize)]
	for strings.HasSuffix(string(s), zeroSum) {
		s = s[:len(s)-sumSize]
	}
	return s
}

// extension is the state of the fields of one level.
type extension struct {
	sum        Sum
	restricted int // records whose highest restricting field has this level; not counted in narrow views
}

// LevelSums returns the sums of the replicated fields that [View.Sum] omits.
func (v *View) LevelSums() LevelSums {
	var b []byte
	for _, e := range v.extensions {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, e.sum[0]), e.sum[1])
	}
	return LevelSums(b).UpTo(uint16(iam.BaseLevel + len(v.extensions)))
}

// RequiredLevel returns the feature level that a sidecar must support to enforce all restrictions of the view. It returns zero if
// no record has a restricting field after [iam.BaseLevel].
func (v *View) RequiredLevel() uint16 {
	for i, e := range slices.Backward(v.mustBeWide().extensions) {
		if e.restricted > 0 {
			return uint16(iam.BaseLevel + 1 + i)
		}
	}
	return 0
}

// RequiredLevel is [View.RequiredLevel] for the records that changes write.
func RequiredLevel(changes []iam.Change) (level uint16) {
	for i := range changes {
		if t := changes[i].Table(); changes[i].Delete == nil && isKnownTable(t) {
			level = max(level, tables[t].requiredLevel(&changes[i]))
		}
	}
	return level
}

func (s *schemaOf[R]) requiredLevel(c *iam.Change) uint16 {
	if !s.fields.HasExtensions() {
		return 0
	}
	return s.fields.RestrictingLevel(new(record.Codec), *s.change(c))
}

// editExtension returns the writable state of a level.
func (b *Builder) editExtension(level uint16) *extension {
	v, i := b.view, int(level)-iam.BaseLevel-1
	if b.own(treeExtensions) {
		v.extensions = slices.Clone(v.extensions)
	}
	for len(v.extensions) <= i {
		v.extensions = append(v.extensions, extension{})
	}
	return &v.extensions[i]
}

// tallyExtensions counts the extensions of a record n times; -1 subtracts them. r may be nil.
func tallyExtensions[R any](b *Builder, s *schemaOf[R], account iam.AccountID, name string, r *R, n int) {
	if r == nil {
		return
	}
	c := &b.codec
	c.Buf = appendKey(c.Buf[:0], s.table, account, name)
	length := len(c.Buf)
	s.fields.SumExtensions(c, r)
	b.tallySections(c.Buf[:length], c.Buf[length:], n)
	if level := s.fields.RestrictingLevel(c, r); level != 0 && !b.view.narrow {
		b.editExtension(level).restricted += n
	}
}

// tallySections adds packed extensions to the sums, or subtracts them if n is negative. They also count in the bucket of their
// record, so that the preconditions of a command cover them.
func (b *Builder) tallySections(key, sections []byte, n int) {
	for {
		level, fields, rest := record.CutExtension(sections)
		if level == 0 {
			return
		}
		b.whole = append(binary.AppendUvarint(append(b.whole[:0], key...), uint64(level)), fields...)
		change := SumOf(b.whole)
		if n < 0 {
			change = Sum{}.Sub(change)
		}
		e := b.editExtension(level)
		e.sum, sections = e.sum.Add(change), rest
		b.addToChunk(bucketOf(key), change)
	}
}
