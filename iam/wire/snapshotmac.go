package wire

import (
	"bytes"
	"iter"
	"slices"

	"github.com/doorward/doorward/iam/record"
)

// An authenticated backup ends with two sections. Neither is required, so builds that do not support them still read the
// file.
const (
	// sectionItemMACs has one MAC for each item that can be restored on its own.
	sectionItemMACs uint16 = 102
	// sectionFileMAC has one record: the MAC of the SHA-256 of all bytes before its frame. These include the
	// header, which fixes the order and size of the sections, so only the trailer can follow.
	sectionFileMAC uint16 = 103
)

// ItemMAC authenticates the records of one item of a backup.
type ItemMAC struct {
	ID  [8]byte // finds candidates and authenticates nothing
	MAC []byte
}

// Signer supplies the MACs that [WriteBackup] writes.
type Signer struct {
	ItemCount int // number of values that Items yields
	Items     iter.Seq[ItemMAC]
	FileMAC   func(digest []byte) []byte
}

// MACs are the MACs that a backup carries. [ReadSnapshot] has no key and does not verify them.
type MACs struct {
	Items  []ItemMAC
	File   []byte
	Digest []byte // what File must authenticate, computed from the bytes that were read
}

// HasMAC reports whether the header announces a MAC.
func (h *Header) HasMAC() bool {
	return slices.ContainsFunc(h.Sections, func(s Section) bool { return s.ID == sectionFileMAC })
}

func (s *Signer) sections() []Section {
	return []Section{{ID: sectionItemMACs, Records: uint64(s.ItemCount)}, {ID: sectionFileMAC, Records: 1}}
}

func (w *snapshotWriter) writeMACs(s *Signer) {
	for item := range s.Items {
		w.record(sectionItemMACs, func() { codeItemMAC(w.c, &item) })
		if w.err != nil {
			return
		}
	}
	w.flush(sectionItemMACs)
	mac := s.FileMAC(w.sha.Sum(nil))
	w.record(sectionFileMAC, func() { codeFileMAC(w.c, &mac) })
	w.flush(sectionFileMAC)
}

func (r *snapshotReader) readMAC(section uint16) {
	if section == sectionFileMAC {
		codeFileMAC(r.c, &r.macs.File)
		r.macs.Digest = bytes.Clone(r.decoding.sha)
		return
	}
	var item ItemMAC
	codeItemMAC(r.c, &item)
	r.macs.Items = append(r.macs.Items, item)
}

func codeItemMAC(c *record.Codec, m *ItemMAC) {
	c.Record(2, func() {
		c.Fixed(m.ID[:])
		c.Bytes(&m.MAC)
	})
}

func codeFileMAC(c *record.Codec, mac *[]byte) {
	c.Record(1, func() { c.Bytes(mac) })
}
