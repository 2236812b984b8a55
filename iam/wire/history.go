package wire

import (
	"encoding/binary"
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

// An entry of the history, integers big-endian:
//
//	4   length of body
//	n   body, msgpack
//	8   xxhash64 of all of the above
//
// An entry with many records is written as several consecutive parts. Only the first part has the call.
const (
	historyHeader = 4
	// MaxHistory is the maximum size of a body, in bytes. A part is full at historyPart bytes, and the largest record is well
	// below the difference.
	MaxHistory  = 8 << 20
	historyPart = 256 << 10
	historyFew  = 4 // this many records are written without measuring their size
)

func historyEntry(c *record.Codec, e *iam.HistoryEntry) {
	fields := 7
	if c.Writes() && len(e.Silent) == 0 { // the MACs of backups cover this form, and builds below level 21 read no other
		fields = 6
	}
	c.Record(fields, func() {
		record.Number(c, &e.Index)
		record.Number(c, &e.Command)
		c.Time(&e.Time)
		record.Common(c, &e.Actor)
		c.Bytes(&e.Call)
		record.List(c, &e.Changed, func(r *iam.Changed) { changed(c, r) })
		if fields == 7 {
			record.List(c, &e.Silent, func(r *iam.Restored) { restored(c, r) })
		}
	})
}

func changed(c *record.Codec, r *iam.Changed) {
	c.Record(3, func() {
		codeChange(c, &r.Was)
		codeChange(c, &r.Is)
		record.Text(c, &r.Owner)
	})
}

// codeChange codes a change that must have a record.
func codeChange(c *record.Codec, v *iam.Change) {
	if !c.Writes() {
		change(c, v)
	}
	if v.Table() == 0 {
		c.Fail("a change has no record")
		return
	}
	if c.Writes() {
		change(c, v)
	}
}

func restore(c *record.Codec, v *iam.Restore) {
	c.Record(1, func() {
		record.List(c, &v.Records, func(r *iam.Restored) { restored(c, r) })
	})
}

func restored(c *record.Codec, r *iam.Restored) {
	c.Record(2, func() {
		codeChange(c, &r.Change)
		record.Text(c, &r.Owner)
	})
}

// restorePart is the maximum size of the records in one command, in bytes. It leaves room in the entry for the guard and the
// audit record.
const restorePart = 200 << 10

// RestoreParts splits a command that is too large for one entry. Records of one name stay together. So does a user with its keys and
// service accounts, if they fit into one entry: restoring these later, after an interruption, would need other permissions.
func RestoreParts(all iam.Restore) (parts []iam.Restore) {
	c := record.NewWriter()
	sizeOf := func(records ...iam.Restored) int {
		c.Reset(c.Buf[:0])
		for i := range records {
			restore(c, &iam.Restore{Records: records[i : i+1]})
		}
		return len(c.Buf)
	}
	if len(all.Records) > 0 && sizeOf(all.Records...) <= restorePart {
		return []iam.Restore{all}
	}
	size, last := 0, ""
	for _, together := range groupCredentials(all.Records) {
		for i, r := range together {
			needed := sizeOf(r)
			if i == 0 {
				needed = sizeOf(together...)
			}
			_, _, name := state.KeyOf(r.Change)
			if len(parts) == 0 || size+needed > restorePart && name != last {
				parts, size = append(parts, iam.Restore{}), 0
			}
			part := &parts[len(parts)-1]
			part.Records, size, last = append(part.Records, r), size+sizeOf(r), name
		}
	}
	return parts
}

// groupCredentials groups each user with the keys and service accounts that follow it. Every other record is a group of its
// own.
func groupCredentials(records []iam.Restored) (groups [][]iam.Restored) {
	users := map[iam.UniqueID]int{}
	for _, r := range records {
		if i, known := users[r.Owner]; known && (r.Change.AccessKey != nil || r.Change.ServiceAccount != nil) {
			groups[i] = append(groups[i], r)
			continue
		}
		if u := r.Change.User; u != nil {
			users[u.ID] = len(groups)
		}
		groups = append(groups, []iam.Restored{r})
	}
	return groups
}

// AppendHistory appends an entry of the history to b.
func AppendHistory(b []byte, e iam.HistoryEntry) ([]byte, error) {
	c, all, silent := writers.Get().(*record.Codec), e.Changed, e.Silent
	for first := true; first || len(all)+len(silent) > 0; first = false {
		e.Changed, all = cutPart(c, all, changed)
		e.Silent, silent = cutPart(c, silent, restored)
		c.Reset(c.Buf[:0])
		historyEntry(c, &e)
		if err := c.Err(); err != nil {
			return b, fmt.Errorf("wire: write history: %w", err)
		}
		if len(c.Buf) > MaxHistory {
			return b, fmt.Errorf("%w: history of %d bytes", ErrTooLarge, len(c.Buf))
		}
		start := len(b)
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(c.Buf))), c.Buf...)
		b = binary.BigEndian.AppendUint64(b, xxhash.Sum64(b[start:]))
		e.Call = nil
	}
	if cap(c.Buf) <= usualBody {
		writers.Put(c)
	}
	return b, nil
}

// cutPart returns the records that fit into one part, and the others.
func cutPart[R any](c *record.Codec, all []R, code func(*record.Codec, *R)) (part, rest []R) {
	if len(all) <= historyFew {
		return all, nil
	}
	n := 0
	for size := 0; n < len(all) && size < historyPart; n++ {
		c.Reset(c.Buf[:0])
		code(c, &all[n])
		size += len(c.Buf)
	}
	return all[:n], all[n:]
}

// DecodeHistory reads the first part of an entry and returns what follows it. The error wraps [ErrCorrupt].
func DecodeHistory(b []byte) (e iam.HistoryEntry, rest []byte, err error) {
	if len(b) < historyHeader {
		return e, b, fmt.Errorf("%w: %d bytes of history", ErrCorrupt, len(b))
	}
	size := uint64(binary.BigEndian.Uint32(b)) + historyHeader
	if size > historyHeader+MaxHistory || size+8 > uint64(len(b)) {
		return e, b, fmt.Errorf("%w: history declares %d bytes; %d are present", ErrCorrupt, size, len(b))
	}
	if got, want := xxhash.Sum64(b[:size]), binary.BigEndian.Uint64(b[size:]); got != want {
		return e, b, fmt.Errorf("%w: history has checksum %016x, its bytes give %016x", ErrCorrupt, want, got)
	}
	c := readers.Get().(*record.Codec)
	c.Reset(b[historyHeader:size])
	historyEntry(c, &e)
	if err := c.Finish(); err != nil {
		return iam.HistoryEntry{}, b, fmt.Errorf("%w: history: %w", ErrCorrupt, err)
	}
	c.Reset(nil)
	readers.Put(c)
	return e, b[size+8:], nil
}

// ReadHistory reads complete entries, and returns the bytes after the last complete one.
func ReadHistory(b []byte) (all []iam.HistoryEntry, rest []byte, err error) {
	for len(b) > 0 {
		var e iam.HistoryEntry
		if e, b, err = DecodeHistory(b); err != nil {
			return all, b, err
		}
		if last := len(all) - 1; last >= 0 && all[last].Index == e.Index && all[last].Command == e.Command && len(e.Call) == 0 {
			all[last].Changed = append(all[last].Changed, e.Changed...)
			all[last].Silent = append(all[last].Silent, e.Silent...)
			continue
		}
		all = append(all, e)
	}
	return all, nil, nil
}
