package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	hraft "github.com/hashicorp/raft"
)

// A segment begins with a header of one sector, whose payload is
//
//	magic    16  "doorward log v1\n"
//	sectors  8   in the file
//
// and goes on with appends, each of which begins with a sector of its own:
//
//	first    8   index of its first entry
//	size     8   of its entries
//	n        entries: size 4, term 8, type 1, size of the extensions 4, extensions, data
//
// The entries take the place of all that the log held from the first index on. One
// without entries just takes them off. One that does not follow the last entry, but
// leaves a gap, begins the log anew: it comes after a snapshot.
//
// Numbers are big-endian. Appends are numbered through all segments, so that none can
// be missing unnoticed but the last.
const (
	magic      = "doorward log v1\n"
	appendHead = 16
	entryHead  = 4 + 8 + 1 + 4
)

// segment is a file of the log and which entries are in it.
type segment struct {
	number  uint64
	sectors int
	used    int    // sectors that hold the header and whole appends
	torn    int    // sectors behind them up to the last that a crash left of another
	first   uint64 // index of the first entry; without entries, where they would begin
	places  []place
}

// place is where an entry is, counted in payload from the beginning of the segment.
type place struct{ at, size int }

func (s *segment) end() uint64 { return s.first + uint64(len(s.places)) }

// header returns the first sector of a segment.
func header(number uint64, sectors int) []byte {
	return seal(nil, binary.BigEndian.AppendUint64([]byte(magic), uint64(sectors)), 0, number, 0)
}

// checkHeader verifies the header and the length of a segment.
func checkHeader(text []byte, number uint64) error {
	if len(text) < sectorSize {
		return errors.New("it is truncated")
	}
	payload, _, err := unseal(text[:sectorSize], number, 0)
	switch {
	case err != nil:
		return err
	case payload == nil || string(payload[:len(magic)]) != magic:
		return errors.New("it has no valid segment header (made by a newer doorward?)")
	case binary.BigEndian.Uint64(payload[len(magic):])*sectorSize != uint64(len(text)):
		return errors.New("its length differs from the length at creation")
	}
	return nil
}

// firstAppend returns the number of the append that a segment begins with, zero if there
// is none. It is to be verified.
func firstAppend(text []byte) uint64 {
	if len(text) < 2*sectorSize {
		return 0
	}
	return binary.BigEndian.Uint64(text[sectorSize+8:])
}

// encode appends the payload of an append to b.
func encode(b []byte, first uint64, logs []*hraft.Log) []byte {
	size := 0
	for _, log := range logs {
		size += entryHead + len(log.Extensions) + len(log.Data)
	}
	b = slices.Grow(b, appendHead+size)
	b = binary.BigEndian.AppendUint64(b, first)
	b = binary.BigEndian.AppendUint64(b, uint64(size))
	for _, log := range logs {
		b = binary.BigEndian.AppendUint32(b, uint32(entryHead+len(log.Extensions)+len(log.Data)))
		b = binary.BigEndian.AppendUint64(b, log.Term)
		b = append(b, byte(log.Type))
		b = binary.BigEndian.AppendUint32(b, uint32(len(log.Extensions)))
		b = append(b, log.Extensions...)
		b = append(b, log.Data...)
	}
	return b
}

// decode returns where the entries of an append are, whose payload begins with that sector
// of the segment. It is not whole if sectors are missing at its end.
func decode(payload []byte, sector int) (first uint64, places []place, whole bool, err error) {
	if len(payload) == 0 {
		return 0, nil, false, nil
	}
	first = binary.BigEndian.Uint64(payload)
	size := binary.BigEndian.Uint64(payload[8:])
	if size > uint64(len(payload)-appendHead) {
		return 0, nil, false, nil
	}
	at := sector*payloadSize + appendHead
	for rest := payload[appendHead:][:size]; len(rest) > 0; {
		n := entrySize(rest)
		if n == 0 {
			return 0, nil, false, fmt.Errorf("sector %d is not the start of a batch of entries", sector)
		}
		places = append(places, place{at, n})
		rest, at = rest[n:], at+n
	}
	return first, places, true, nil
}

// entrySize returns the size of the entry that a text begins with, zero if there is none.
func entrySize(text []byte) int {
	if len(text) < entryHead {
		return 0
	}
	size, extensions := uint64(binary.BigEndian.Uint32(text)), uint64(binary.BigEndian.Uint32(text[13:]))
	if size > uint64(len(text)) || size < entryHead+extensions {
		return 0
	}
	return int(size)
}

// decodeEntry reads an entry, which shares memory with its text.
func decodeEntry(text []byte, index uint64, log *hraft.Log) {
	extensions := entryHead + int(binary.BigEndian.Uint32(text[13:]))
	*log = hraft.Log{
		Index: index, Term: binary.BigEndian.Uint64(text[4:]), Type: hraft.LogType(text[12]),
		Extensions: text[entryHead:extensions:extensions], Data: text[extensions:],
	}
}

// scan calls put for every whole append of a segment, the first of which has that
// number. It returns the sector behind them, and how many from there on are left of an
// append that was cut short.
func scan(text []byte, segment, number uint64, put func(first uint64, places []place)) (end, torn int, err error) {
	if err := checkHeader(text, segment); err != nil {
		return 0, 0, err
	}
	part := func(at int) ([]byte, uint64, error) {
		return unseal(text[at*sectorSize:][:sectorSize], segment, at)
	}
	sectors := len(text) / sectorSize
	var payload []byte
	for end = 1; end < sectors; number++ {
		next := end
		for payload = payload[:0]; next < sectors; next++ {
			p, of, err := part(next)
			if err != nil {
				return 0, 0, err
			}
			if of != number {
				break
			}
			payload = append(payload, p...)
		}
		first, places, whole, err := decode(payload, end)
		if err != nil {
			return 0, 0, err
		}
		if !whole {
			break
		}
		put(first, places)
		end = next
	}
	for at := end; at < sectors; at++ {
		_, of, err := part(at)
		switch {
		case err != nil:
			return 0, 0, err
		case of == number:
			torn = at + 1 - end
		case of != 0:
			return 0, 0, fmt.Errorf("append %d is incomplete, although append %d follows", number, of)
		}
	}
	return end, torn, nil
}
