package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/packed"
)

// A narrow view is what a sidecar has: it is asked for records by their own names, and
// for nothing else. So nothing in it leads from one record to others, and the tables that
// grow with the number of identities (users, access keys, service accounts, sessions)
// are bytes, made into a record when somebody asks: a quarter of the memory, and nothing for
// the garbage collector to follow. They hold no sealed secrets and have no order. Asked
// for more, a narrow view panics. Sums are as ever.
//
// The bytes of a record are those that are hashed (package record), under the key that they
// are hashed with, so that a record that is replaced or deleted leaves the sums as it came
// into them. Most records begin with what is in their key; a first byte says so, and then
// they are kept without.
const (
	packedWhole  = 0
	packedBehind = 1 // what follows belongs behind the names in the key

	packedExtended = 2 // the record's extensions follow with their length, and then a value of one of the other kinds
)

// cutExtensions splits a value into the extensions of its record, if any, and the rest.
func cutExtensions(value []byte) (extensions, rest []byte) {
	if len(value) == 0 || value[0] != packedExtended {
		return nil, value
	}
	size, n := binary.Uvarint(value[1:])
	if n <= 0 || size > uint64(len(value)-1-n) {
		return nil, nil
	}
	value = value[1+n:]
	return value[:size], value[size:]
}

// packValue appends what is kept of a record to b.
func packValue(b, key, record []byte) []byte {
	if rest, ok := bytes.CutPrefix(record, namesIn(key)); ok {
		return append(append(b, packedBehind), rest...)
	}
	return append(append(b, packedWhole), record...)
}

// unpackValue appends the record to b of which value is kept; false: of none.
func unpackValue(b, key, value []byte) ([]byte, bool) {
	if len(value) == 0 || value[0] > packedBehind {
		return nil, false
	}
	if value[0] == packedBehind {
		b = append(b, namesIn(key)...)
	}
	return append(b, value[1:]...), true
}

// namesIn returns what a record may begin with: account and name, or the name alone where
// names are global, for whose account a key has an empty text.
func namesIn(key []byte) []byte {
	if len(key) > 1 && key[1] == 0 {
		return key[2:]
	}
	return key[1:]
}

func emptyNarrow() *View { return begin(&View{narrow: true}) }

// packedTable is a primary table in bytes.
type packedTable[R any] struct {
	schema *schemaOf[R]
	rows   *packed.Table
}

func newPackedTable[R any](s *schemaOf[R]) records { return packedTable[R]{s, packed.New()} }

// get returns a record of the caller's own. One that cannot be read is none, which allows
// nobody anything.
func (t packedTable[R]) get(account iam.AccountID, name string) any {
	var space [128]byte
	key := appendKey(space[:0], t.schema.table, account, name)
	if value, ok := t.rows.Get(key); ok {
		if r, ok := t.read(key, value); ok {
			return r
		}
	}
	return nil
}

func (t packedTable[R]) read(key, value []byte) (*R, bool) {
	var space [512]byte
	extensions, value := cutExtensions(value)
	b, ok := unpackValue(space[:0], key, value)
	if !ok {
		return nil, false
	}
	r, ok := t.schema.fields.Unpack(string(b))
	if ok && len(extensions) > 0 && !t.schema.fields.UnpackExtensions(extensions, r) {
		return nil, false
	}
	return r, ok
}

func (t packedTable[R]) set(b *Builder, account iam.AccountID, name string, record any) any {
	c, new := &b.codec, recordOf[R](record)
	c.Buf = appendKey(c.Buf[:0], t.schema.table, account, name)
	length := len(c.Buf)
	if new == nil {
		b.repack(t.rows, c.Buf, nil)
		return nil
	}
	b.packing = b.packing[:0]
	t.schema.fields.SumExtensions(c, new)
	if len(c.Buf) > length {
		b.packing = append(binary.AppendUvarint(append(b.packing, packedExtended), uint64(len(c.Buf)-length)), c.Buf[length:]...)
		c.Buf = c.Buf[:length]
	}
	t.schema.fields.Sum(c, new)
	key := c.Buf[:length]
	b.packing = packValue(b.packing, key, c.Buf[length:])
	b.repack(t.rows, key, b.packing)
	return nil
}

// add needs no order.
func (t packedTable[R]) add(b *Builder, account iam.AccountID, name string, new any) bool {
	t.set(b, account, name, new)
	return true
}

// repack puts a packed value in the place of another, in a table and in the sums; nil:
// none.
func (b *Builder) repack(rows *packed.Table, key, value []byte) {
	var old []byte
	var change Sum
	if value == nil {
		old = rows.Delete(key)
	} else {
		old = rows.Put(key, value)
		change = b.tallyPacked(key, value, 1)
	}
	if old != nil {
		change = change.Sub(b.tallyPacked(key, old[len(key):], -1))
	}
	b.addToBucket(bucketOf(key), change)
}

// tallyPacked counts the extensions of a packed record n times, and returns the sum of its other fields.
func (b *Builder) tallyPacked(key, value []byte, n int) Sum {
	extensions, value := cutExtensions(value)
	if len(extensions) > 0 {
		b.tallySections(key, extensions, n)
	}
	b.whole, _ = unpackValue(append(b.whole[:0], key...), key, value)
	return SumOf(b.whole)
}

func (t packedTable[R]) after(iam.AccountID, string, func(any) bool) {
	panic("state: a narrow view does not store these records in order")
}

func (t packedTable[R]) all(yield func(any) bool) {
	for key, value := range t.rows.All() {
		if record, ok := t.read(key, value); ok && !yield(record) {
			return
		}
	}
}

func (t packedTable[R]) packed() *packed.Table { return t.rows }

func (t packedTable[R]) len() int       { return t.rows.Len() }
func (t packedTable[R]) clone() records { return packedTable[R]{t.schema, t.rows.Clone()} }

// Packed yields the records of a narrow view that it has as bytes, as key and value, for
// [Builder.AddPacked] of the same build, or a later one. Together with [View.Unpacked]
// they are everything.
func (v *View) Packed() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for t := iam.TableUsers; t <= iam.LastTable; t++ {
			rows := tables[t].packed(v)
			if rows == nil {
				continue
			}
			for key, value := range rows.All() {
				if !yield(key, value) {
					return
				}
			}
		}
	}
}

// Unpacked yields the records of a view that [View.Packed] does not, as [View.All] does.
func (v *View) Unpacked() iter.Seq[iam.Change] {
	return func(yield func(iam.Change) bool) {
		for t := iam.TableUsers; t <= iam.LastTable; t++ {
			if tables[t].packed(v) != nil {
				continue
			}
			for c := range v.Table(t) {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// AddPacked adds a record of [View.Packed] to a narrow view: split bytes of key, then the
// value. It does not look into it: a caller that did not get it from a trusted place
// compares the sum of the whole.
func (b *Builder) AddPacked(record []byte, split int) error {
	key := record[:split]
	if b.view.narrow && split > 0 && isKnownTable(iam.Table(key[0])) {
		t := tables[key[0]]
		if t.own(b); t.packed(b.view) != nil {
			b.repack(t.packed(b.view), key, record[split:])
			return nil
		}
	}
	return fmt.Errorf("state: packed record has key %.20q: want one of a user, access key, service account or session", key)
}
