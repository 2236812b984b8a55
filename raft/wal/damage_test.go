package wal

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"

	hraft "github.com/hashicorp/raft"
)

// openWithThree returns a log whose entries 1 to 3 each fill the sector of that number.
func openWithThree(t *testing.T) (l *Log, all model) {
	l = open(t, t.TempDir())
	t.Cleanup(func() { l.Close() })
	for i := range uint64(3) {
		all = append(all, &hraft.Log{Index: i + 1, Term: i + 1, Data: make([]byte, payloadSize-appendHead-entryHead)})
		if err := l.StoreLog(all[i]); err != nil {
			t.Fatal(err)
		}
	}
	return l, all
}

func TestAnEntryThatIsDamagedWhileTheLogIsOpenIsNotReturned(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(text []byte) []byte{
		"a byte changes":        func(text []byte) []byte { return slices.Replace(text, 3*sectorSize-1, 3*sectorSize, 1) },
		"the file is truncated": func(text []byte) []byte { return text[:2*sectorSize] },
	} {
		l, _ := openWithThree(t)
		text, err := os.ReadFile(l.path(1))
		if err != nil {
			t.Fatal(err)
		}
		write(t, l.path(1), damage(text))
		var got hraft.Log
		if err := l.GetLog(1, &got); err != nil { // reads ahead
			t.Errorf("%s: the intact entry: %v", name, err)
		}
		if err := l.GetLog(2, &got); err == nil || errors.Is(err, hraft.ErrLogNotFound) {
			t.Errorf("%s: got an entry of term %d and the error %v", name, got.Term, err)
		}
	}
}

func TestACallThatWouldLeaveAGapChangesNothing(t *testing.T) {
	t.Parallel()
	l, all := openWithThree(t)
	if l.StoreLogs([]*hraft.Log{{Index: 4}, {Index: 6}}) == nil {
		t.Error("entries 4 and 6 are stored")
	}
	if l.DeleteRange(2, 2) == nil {
		t.Error("the middle of the log is deleted")
	}
	if err := errors.Join(l.StoreLogs(nil), l.DeleteRange(5, 9)); err != nil {
		t.Error(err)
	}
	all.verify(t, l)
}

func TestAMalformedSegmentWithValidChecksumsIsRejected(t *testing.T) {
	t.Parallel()
	withByte := func(at int, value byte) []byte {
		payload := encode(nil, 1, []*hraft.Log{{Data: []byte("data")}})
		payload[at] = value
		return seal(header(1, 2), payload, 1, 1, 1)
	}
	for name, text := range map[string][]byte{
		"an append is shorter than an entry": withByte(appendHead-1, entryHead-1),
		"an entry exceeds its append":        withByte(appendHead+3, 200),
		"extensions exceed their entry":      withByte(appendHead+entryHead-1, 200),
		"the format is unknown":              seal(nil, binary.BigEndian.AppendUint64([]byte("doorward log v2\n"), 1), 0, 1, 0),
	} {
		l := Log{dir: t.TempDir()}
		write(t, l.path(1), text)
		refused(t, l.dir, l.path(1), name)
	}
}

func TestALogThatLostAllItsEntriesIsNotOpenedAsEmpty(t *testing.T) {
	t.Parallel()
	l := Log{dir: t.TempDir()}
	refused(t, l.dir, l.dir, "no segment is left")
	write(t, l.path(2), append(header(2, 2), make([]byte, sectorSize)...))
	refused(t, l.dir, l.path(2), "only a preallocated segment is left")
}
