package state

import (
	"encoding/binary"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/released"
)

// appendKey appends the key of a record, in the form that is hashed. The key is equal for records that replace one another,
// and in all builds.
func appendKey(b []byte, table iam.Table, account iam.AccountID, name string) []byte {
	if released.Table(table) != table {
		table, account, name = released.Key(table, account, name)
	}
	return record.AppendText(record.AppendText(append(b, byte(table)), string(account)), name)
}

// appendRef writes a reference in the form that is hashed.
func appendRef(b []byte, r iam.Ref) []byte {
	b = binary.AppendUvarint(record.AppendText(b, string(r.Account)), uint64(r.Kind))
	return record.AppendText(b, r.Name)
}
