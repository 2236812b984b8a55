package wire

import (
	"slices"

	"github.com/doorward/doorward/iam/record"
)

// sectionAttachment has the attachment of a backup, in chunks: data that a node stores beside the replicated state. The
// section is not required, so builds that do not support it still read the file. It precedes the MACs, which cover it.
const sectionAttachment uint16 = 104

func attachmentSection(attachment []byte) Section {
	return Section{ID: sectionAttachment, Records: uint64((len(attachment) + sectionFrame - 1) / sectionFrame)}
}

func (w *snapshotWriter) writeAttachment(attachment []byte) {
	for chunk := range slices.Chunk(attachment, sectionFrame) {
		w.record(sectionAttachment, func() { codeChunk(w.c, &chunk) })
	}
	w.flush(sectionAttachment)
}

func (r *snapshotReader) readAttachment() {
	var chunk []byte
	codeChunk(r.c, &chunk)
	r.attachment = append(r.attachment, chunk...)
}

func codeChunk(c *record.Codec, chunk *[]byte) {
	c.Record(1, func() { c.Bytes(chunk) })
}
