package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"reflect"
	"slices"
	"testing"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

// FuzzDecodeEntry tries bytes as the body of each kind behind a valid header and
// checksum, so that the fuzzer reaches the fields.
func FuzzDecodeEntry(f *testing.F) {
	for i, c := range filledCommands() {
		entry, err := AppendEntry(nil, envelope(c))
		if err != nil {
			f.Fatal(err)
		}
		_, body := entryParts(entry)
		f.Add(kinds[i].number, body)
	}
	for _, level := range []uint16{FeatureLevel, FeatureLevel + 1, 48} {
		entry, err := AppendEntry(nil, envelope(iam.RaiseLevel{Level: level}))
		if err != nil {
			f.Fatal(err)
		}
		_, body := entryParts(entry)
		f.Add(binary.BigEndian.Uint16(entry[2:]), body)
	}
	f.Fuzz(func(t *testing.T, number uint16, body []byte) {
		k, ok := kindOf(number)
		if !ok || len(body) > MaxEntry/2 {
			return
		}
		c := record.NewReader()
		c.Reset(body)
		e := envelope(nil)
		k.code(c, &e.Command)
		if c.Finish() != nil {
			return
		}
		written, err := AppendEntry(nil, e)
		if err != nil {
			t.Skip(err)
		}
		again, _, err := DecodeEntry(written)
		if raise, ok := e.Command.(iam.RaiseLevel); ok && raise.Level > FeatureLevel { // this build must stop at that entry
			if unknown, ok := errors.AsType[*UnknownKindError](err); !ok || unknown.Level != raise.Level || unknown.Ignorable {
				t.Fatalf("%+v returns %v, want an unknown kind that cannot be ignored", raise, err)
			}
		} else if err != nil || !reflect.DeepEqual(again, e) {
			t.Fatalf("%+v came back as %+v, %v", e, again, err)
		}
		if _, _, err := DecodeEntry(body); err == nil {
			t.Fatal("a body without header was taken for an entry")
		}
	})
}

func FuzzReadSnapshot(f *testing.F) {
	f.Add(writeSnapshot(f, fullView(), someRequests()))
	f.Add(writeSnapshot(f, state.Empty(), nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := ReadSnapshot(bytes.NewReader(b), state.InTurn)
		if err != nil {
			return
		}
		if again, err := ReadSnapshot(bytes.NewReader(writeSnapshot(t, s.View, s.Requests)), state.InTurn); err != nil || again.View.Sum() != s.View.Sum() {
			t.Fatalf("read again: %v", err)
		}
	})
}

// FuzzSection tries bytes as the records of a section behind valid checksums.
func FuzzSection(f *testing.F) {
	for _, change := range everyChange() {
		table, _, _ := state.KeyOf(change)
		if change.Delete != nil {
			continue
		}
		w := record.NewWriter()
		state.Code(w, table, &change)
		f.Add(uint16(table), w.Buf)
	}
	f.Fuzz(func(t *testing.T, id uint16, records []byte) {
		if len(records) > maxSnapshotFrame {
			return
		}
		r := &snapshotReader{c: record.NewReader(), loader: state.NewLoader()}
		r.c.Many(true)
		r.header.Sections = []Section{{ID: id, Required: true, Records: 1}}
		if r.checkSections() == nil {
			if r.readRecords(append([]byte{byte(id >> 8), byte(id), 0, 0, 0, 1}, records...)) != nil {
				return
			}
			r.loading = r.decoded
			r.load()
			if _, err := r.loader.View(1, state.InTurn); err != nil && !errors.Is(err, state.ErrOrder) {
				t.Fatal(err)
			}
		}
	})
}

func FuzzReadFrame(f *testing.F) {
	var stream []byte
	for _, frame := range filledFrames() {
		one, err := AppendFrame(nil, frame)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(one)
		stream = append(stream, one...)
	}
	f.Add(stream)
	f.Fuzz(func(t *testing.T, b []byte) {
		r := NewFrameReader(bytes.NewReader(b))
		for {
			frame, err := r.Read()
			if err != nil {
				if err != io.EOF && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrTooLarge) {
					t.Fatalf("error of no kind: %v", err)
				}
				return
			}
			written, err := AppendFrame(nil, frame)
			if err != nil {
				t.Fatalf("%T was read but cannot be written: %v", frame, err)
			}
			again, err := NewFrameReader(bytes.NewReader(written)).Read()
			if err != nil || !reflect.DeepEqual(again, frame) {
				t.Fatalf("%+v came back as %+v, %v", frame, again, err)
			}
		}
	})
}

func FuzzReadHistory(f *testing.F) {
	entry := iam.HistoryEntry{Index: 7, Time: 1700000000000, Actor: "arn:aws:iam::000000000000:root", Call: []byte(`{"request":"r"}`)}
	for _, n := range []int{0, 1, 9} {
		entry.Changed = nil
		entry.Silent = slices.Repeat([]iam.Restored{{Change: iam.Change{User: &iam.User{Name: "bob"}}, Owner: "AIDA2"}}, n/2)
		for range n {
			entry.Changed = append(entry.Changed, iam.Changed{
				Was: iam.Change{User: &iam.User{Name: "alice", ID: "AIDA1"}}, Is: iam.Change{Delete: &iam.Deletion{Table: iam.TableUsers, Name: "alice"}}, Owner: "AIDA1",
			})
		}
		b, err := AppendHistory(nil, entry)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		f.Add(b[:len(b)-1])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) > historyHeader+8 { // so that the fuzzer reaches the fields
			b = b[:len(b)-8]
			binary.BigEndian.PutUint32(b, uint32(len(b)-historyHeader))
			b = binary.BigEndian.AppendUint64(b, xxhash.Sum64(b))
		}
		all, rest, err := ReadHistory(b)
		if (err == nil) != (len(rest) == 0) {
			t.Fatalf("%d bytes are left: %v", len(rest), err)
		}
		for _, e := range all {
			again, err := AppendHistory(nil, e)
			if err != nil {
				t.Fatalf("what was read cannot be written: %v", err)
			}
			if back, _, err := ReadHistory(again); err != nil || !reflect.DeepEqual(back, []iam.HistoryEntry{e}) {
				t.Fatalf("%v was read as %v: %v", e, back, err)
			}
		}
	})
}
