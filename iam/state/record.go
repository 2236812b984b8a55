package state

import (
	"encoding/binary"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// RecordSum returns the checksum of a whole record, including the fields that are not replicated to sidecars, or zero if the
// record does not exist. It returns false for a table that commands cannot depend on.
func (v *View) RecordSum(t iam.Table, account iam.AccountID, name string) (Sum, bool) {
	if t == iam.TableMembers {
		return v.sumOfMembers(account, name), true
	}
	if !isKnownTable(t) || !tables[t].depends() {
		return Sum{}, false
	}
	return tables[t].sum(v, account, name), true
}

// sumOfMembers takes time linear in the size of the group.
func (v *View) sumOfMembers(account iam.AccountID, name string) Sum {
	var names []byte
	for member := range indexesOf(v).membersByGroup.of(account, iam.Fold(name), "") {
		names = record.AppendText(names, member)
	}
	return SumOf(names)
}

// summers pools the codecs of [sumOfRecord] with their buffers. Every replica computes a sum for each precondition of a command.
var summers = sync.Pool{New: func() any { return new(record.Codec) }}

func sumOfRecord[R any](fields *record.Fields[R], r *R) Sum {
	c := summers.Get().(*record.Codec)
	defer summers.Put(c)
	buffer := c.Buf[:0]
	*c = record.Codec{}
	c.Buf = buffer
	if fields.Told() {
		fields.Sum(c, r)
	}
	c.Buf = binary.AppendUvarint(c.Buf, uint64(len(c.Buf)))
	fields.SumHidden(c, r)
	return SumOf(c.Buf)
}
