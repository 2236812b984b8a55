package private

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"sync"

	"github.com/doorward/doorward/fileserver/internal/download"
)

var verifyBuffers = sync.Pool{New: func() any { return new([128 << 10]byte) }}

func copyToVerify(to io.Writer, from io.Reader) error {
	buffer := verifyBuffers.Get().(*[128 << 10]byte)
	defer verifyBuffers.Put(buffer)
	_, err := io.CopyBuffer(struct{ io.Writer }{to}, from, buffer[:])
	return err
}

// newVerify returns the verification of a range of a file, or nil if nothing is known about that content.
func (b *Backend) newVerify(f *file, content *os.File, start, length int64) download.Verify {
	if length == 0 || f.attributes[stampAttribute] == nil { // without a stamp, an edit would look like damage
		return nil
	}
	onMismatch := func() error {
		if now, err := content.Stat(); err == nil && !now.ModTime().Equal(f.info.ModTime()) { // a shell is editing it
			return nil
		}
		return b.reportDamage(f, errWrongChecksum)
	}
	if verify := b.verifyByTable(f, content, start, length, onMismatch); verify != nil {
		return verify
	}
	if length == f.size() || f.size() <= blockBytes {
		return verifyByChecksum(f, content, onMismatch)
	}
	return nil
}

func (b *Backend) verifyByTable(f *file, content *os.File, start, length int64, onMismatch func() error) download.Verify {
	if f.attributes[tableAttribute] == nil && f.attributes[tableFileAttribute] == nil {
		return nil
	}
	blocks, isKnown := f.layoutBlocks()
	if !isKnown {
		return nil
	}
	first, _, _ := blocks.locate(start)
	last, _, _ := blocks.locate(start + length - 1)
	entries := b.readEntries(f.attributes, first, last-first+1, blocks.total())
	if entries == nil {
		return nil
	}
	return func(offset int64) (int64, error) {
		index, from, to := blocks.locate(offset)
		sum := crc32.New(castagnoli)
		err := copyToVerify(sum, io.NewSectionReader(content, from, to-from))
		if err != nil || sum.Sum32() == binary.BigEndian.Uint32(entries[(index-first)*entrySize:]) {
			return to, err
		}
		if _, isIntact := b.readIntactEntries(f.attributes, blocks.total()); !isIntact {
			return f.size(), nil
		}
		return f.size(), onMismatch()
	}
}

// verifyByChecksum must be called for each block in order, and finds damage at the last one.
func verifyByChecksum(f *file, content *os.File, onMismatch func() error) download.Verify {
	sum := f.attributes.checksum() // an edited file has none
	if !isFullObject(sum) {
		return nil
	}
	checked := newCheckedReader(io.NewSectionReader(content, 0, f.size()), sum, onMismatch)
	return func(offset int64) (int64, error) {
		if offset+blockBytes >= f.size() {
			return f.size(), copyToVerify(io.Discard, checked)
		}
		return offset + blockBytes, copyToVerify(io.Discard, io.LimitReader(checked, blockBytes))
	}
}
