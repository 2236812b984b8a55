package wire

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// A snapshot file, integers big-endian:
//
//	8   "DOORWARD"
//	2   format, 1
//	    frames: one header, then the sections in the order that the header
//	    names, each in as many frames as it takes, then one trailer
//
// A frame:
//
//	1   type: 1 header, 2 section, 3 trailer
//	4   length of the body
//	n   body, msgpack
//	8   xxhash64 of all of the above
//
// The trailer repeats how many records there were and holds the xxhash64 of the
// file up to its own frame. A section that a reader does not know is refused if
// the header marks it as required, and passed over if not. Nothing may follow the
// trailer.
const (
	snapshotMagic = "DOORWARD"

	frameOfHeader  = 1
	frameOfSection = 2
	frameOfTrailer = 3

	snapshotFrameHeader = 1 + 4
	// maxSnapshotFrame bounds a body, and sectionFrame is where a writer begins
	// the next: a record of up to the difference always fits.
	maxSnapshotFrame = 1 << 20
	sectionFrame     = 256 << 10
)

// sectionRequests is the section of remembered requests. Sections below it are
// tables of package iam, by their numbers.
const sectionRequests uint16 = 100

// sectionRecords is the section of audit records, which backups have and the snapshots
// between nodes do not.
const sectionRecords uint16 = 101

// Header says what a snapshot holds and where in the history of a store it is.
type Header struct {
	Position
	Term         uint64    // of the entry at Position.Index
	FeatureLevel uint16    // that the store is at
	Time         iam.Time  // of the newest command, which the next one's is not before
	SecretSum    state.Sum // of the sealed secrets
	RequestSum   state.Sum // of the remembered requests
	Sections     []Section
	Audit        Audit
	Skipped      iam.Index // by how much Position.Index exceeds the index of its Raft entry
}

// Audit is how far the audit log of the store has come.
type Audit struct {
	Head      iam.AuditHead
	Forwarded uint64 // sequence of the last record that was forwarded
}

// Section is one table of a snapshot.
type Section struct {
	ID       uint16
	Required bool // a reader that does not know the section must refuse the snapshot
	Records  uint64
}

// Snapshot is all that a replica is: a view, and the requests that it remembers
// in order to apply none twice.
type Snapshot struct {
	Header   Header
	View     *state.View
	Requests []Request         // oldest first
	Records  []iam.AuditRecord // of a backup: the newest, oldest first
	MACs     MACs              // of a backup whose header [Header.HasMAC]

	Attachment []byte // of a backup: data of the node that is not in the replicated state
}

// Request is a remembered request and what came of it.
type Request struct {
	Actor  iam.ARN
	ID     [16]byte
	Time   iam.Time // of the store when it was applied
	Index  iam.Index
	Code   iam.Code // empty: done
	Reason string   // the message of the refusal
	Count  uint32
}

// Sum returns the request's part of Header.RequestSum. The words of a refusal do
// not count: two builds may put it differently and still have done the same.
func (r Request) Sum() state.Sum {
	b := make([]byte, 0, 256)
	b = append(binary.AppendUvarint(b, uint64(len(r.Actor))), r.Actor...)
	b = append(b, r.ID[:]...)
	b = binary.AppendVarint(b, int64(r.Time))
	b = binary.AppendUvarint(b, uint64(r.Index))
	b = append(binary.AppendUvarint(b, uint64(len(r.Code))), r.Code...)
	b = binary.AppendUvarint(b, uint64(r.Count))
	return state.SumOf(b)
}

// ErrUnknownSection says that a snapshot needs a newer build.
var ErrUnknownSection = errors.New("wire: snapshot has a required section that this build does not know")

// WriteSnapshot writes a snapshot of a view and of remembered requests, oldest
// first, and, for a backup, of audit records. It reads the view as it goes and holds no more
// than a frame in memory. The header's position, sums and sections are filled in from the view.
func WriteSnapshot(out io.Writer, h Header, v *state.View, requests int, each iter.Seq[Request], records ...iam.AuditRecord) error {
	return WriteBackup(out, h, v, requests, each, nil, nil, records...)
}

// WriteBackup is [WriteSnapshot] followed by an attachment, which may be empty, and the MACs of signer, if it is not nil.
func WriteBackup(out io.Writer, h Header, v *state.View, requests int, each iter.Seq[Request], signer *Signer, attachment []byte, records ...iam.AuditRecord) error {
	h.Position, h.SecretSum = PositionOf(v), v.SecretSum()
	h.Sections = sectionsOf(v, requests)
	if len(records) > 0 {
		h.Sections = append(h.Sections, Section{sectionRecords, true, uint64(len(records))})
	}
	if len(attachment) > 0 {
		h.Sections = append(h.Sections, attachmentSection(attachment))
	}
	w := &snapshotWriter{out: out, c: record.NewWriter()}
	if signer != nil {
		h.Sections, w.sha = append(h.Sections, signer.sections()...), sha256.New()
	}
	if err := w.begin(&h); err != nil {
		return fmt.Errorf("wire: write snapshot: %w", err)
	}
	var change iam.Change // one for all records: a variable of the loop is allocated for each
	for t := iam.TableUsers; t <= iam.LastTable; t++ {
		for _, part := range partsOf(v, t) {
			for change = range part {
				w.record(uint16(t), func() { state.Code(w.c, change.Table(), &change) })
			}
		}
		w.flush(uint16(t))
	}
	for r := range each {
		w.record(sectionRequests, func() { request(w.c, &r) })
	}
	w.flush(sectionRequests)
	for i := range records {
		w.record(sectionRecords, func() { auditRecord(w.c, &records[i]) })
	}
	w.flush(sectionRecords)
	w.writeAttachment(attachment)
	if signer != nil {
		w.writeMACs(signer)
	}
	if err := w.end(); err != nil {
		return fmt.Errorf("wire: write snapshot: %w", err)
	}
	return nil
}

// partsOf returns the records in the section of a table, in the order of their released keys.
func partsOf(v *state.View, t iam.Table) []iter.Seq[iam.Change] {
	flag := func(f iam.Flag) iter.Seq[iam.Change] {
		return func(yield func(iam.Change) bool) { _ = v.Has(f) && yield(iam.Change{Flag: &f}) }
	}
	switch t {
	case iam.TablePolicies:
		return []iter.Seq[iam.Change]{v.Table(t), v.Table(iam.TableControls), flag(iam.FlagLimits), v.Table(iam.TableLimits), flag(iam.FlagSharedBuckets)}
	case iam.TableProfiles:
		return []iter.Seq[iam.Change]{v.Table(t), v.Table(iam.TableDeletedUsers)}
	case released.Table(t):
		return []iter.Seq[iam.Change]{v.Table(t)}
	}
	return nil
}

func sectionsOf(v *state.View, requests int) []Section {
	var records [iam.LastTable + 1]int
	for t := iam.TableUsers; t <= iam.LastTable; t++ {
		records[released.Table(t)] += v.Len(t)
	}
	var sections []Section
	for t := iam.TableUsers; t <= iam.LastTable; t++ {
		// Builds of level 1 do not know the later tables.
		if n := records[t]; n > 0 || t <= iam.TableProviders {
			sections = append(sections, Section{uint16(t), true, uint64(n)})
		}
	}
	return append(sections, Section{sectionRequests, true, uint64(requests)})
}

type snapshotWriter struct {
	out     io.Writer
	digest  xxhash.Digest // of everything written so far
	sha     hash.Hash     // likewise; nil if there will be no MAC
	c       *record.Codec // collects records of the current frame
	count   uint32        // records in it
	records uint64        // in all frames
	err     error
}

func (w *snapshotWriter) begin(h *Header) error {
	w.digest.Reset()
	w.write(binary.BigEndian.AppendUint16([]byte(snapshotMagic), snapshotFormat))
	header.Code(w.c, h)
	w.frame(frameOfHeader)
	return w.err
}

// record adds one record to a section.
func (w *snapshotWriter) record(section uint16, body func()) {
	if w.err != nil {
		return
	}
	if w.count == 0 {
		w.c.Buf = append(w.c.Buf, make([]byte, 6)...) // section and count, filled in by flush
	}
	body()
	w.count++
	w.records++
	if len(w.c.Buf) >= sectionFrame {
		w.flush(section)
	}
}

// flush writes the frame that is being collected, if it has any records.
func (w *snapshotWriter) flush(section uint16) {
	if w.count == 0 {
		return
	}
	binary.BigEndian.PutUint16(w.c.Buf, section)
	binary.BigEndian.PutUint32(w.c.Buf[2:], w.count)
	w.count = 0
	w.frame(frameOfSection)
}

func (w *snapshotWriter) end() error {
	sum := w.digest.Sum64()
	trailer(w.c, &w.records, &sum)
	w.frame(frameOfTrailer)
	return w.err
}

// frame writes what the codec holds as one frame and empties it.
func (w *snapshotWriter) frame(kind byte) {
	body := w.c.Buf
	if w.err == nil {
		w.err = w.c.Err()
	}
	if w.err == nil && len(body) > maxSnapshotFrame {
		w.err = fmt.Errorf("%w: snapshot frame of %d bytes", ErrTooLarge, len(body))
	}
	header := binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(body)))
	var d xxhash.Digest
	d.Reset()
	d.Write(header)
	d.Write(body)
	w.write(header)
	w.write(body)
	w.write(binary.BigEndian.AppendUint64(nil, d.Sum64()))
	w.c.Buf = w.c.Buf[:0]
}

func (w *snapshotWriter) write(b []byte) {
	if w.err == nil {
		w.digest.Write(b)
		if w.sha != nil {
			w.sha.Write(b)
		}
		_, w.err = w.out.Write(b)
	}
}

// ReadSnapshot reads a snapshot and checks it end to end: every frame's checksum,
// the file's, the number of records of every section, and the sums of what was
// built. Nothing that is in use changes until the caller puts the result in place.
// Together, if it has two processors, nearly halves the time.
//
// Errors: [ErrCorrupt] if the bytes are not what was written or end too early,
// [ErrUnknownSection] if a newer build wrote them, and whatever in returns.
func ReadSnapshot(in io.Reader, together state.Together) (*Snapshot, error) {
	s, err := newSnapshotReader(in, together).snapshot()
	if err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	return s, nil
}

// VerifySnapshot is [ReadSnapshot] for a caller that only stores the bytes. It also accepts the snapshot of a newer feature level.
// It then checks the checksums and the numbers of records, and decodes no record. Later levels must therefore keep the frames,
// and only append to the header and the trailer.
func VerifySnapshot(in io.Reader, together state.Together) (Header, error) {
	r := newSnapshotReader(in, together)
	r.acceptsNewer = true
	if _, err := r.snapshot(); err != nil {
		return Header{}, fmt.Errorf("verify snapshot: %w", err)
	}
	return r.header, nil
}

// IsNewer reports whether the records are of a feature level that this build cannot decode.
func (h *Header) IsNewer() bool { return h.FeatureLevel > FeatureLevel }

func newSnapshotReader(in io.Reader, together state.Together) *snapshotReader {
	r := &snapshotReader{in: bufio.NewReaderSize(in, 256<<10), together: together, c: record.NewReader(), loader: state.NewLoader(), sha: sha256.New()}
	r.digest.Reset()
	r.c.Many(true)
	return r
}

// ReadSnapshotHeader reads the header alone, for those who want to know what a
// file is. It checks no more than the header's own checksum.
func ReadSnapshotHeader(in io.Reader) (Header, error) {
	r := &snapshotReader{in: bufio.NewReader(in), c: record.NewReader()}
	r.digest.Reset()
	if err := r.begin(); err != nil {
		return Header{}, fmt.Errorf("read snapshot header: %w", err)
	}
	return r.header, nil
}

// snapshotReader has three frames at hand: one is read and checked and the one before it is
// decoded, while the one before that is loaded.
type snapshotReader struct {
	in       *bufio.Reader
	together state.Together
	digest   xxhash.Digest // of everything read so far
	sha      hash.Hash     // likewise; nil once the header shows that there is no MAC
	macs     MACs
	c        *record.Codec
	header   Header
	loader   *state.Loader
	next     snapshotFrame
	decoding snapshotFrame
	decoded  []iam.Change
	loading  []iam.Change
	requests []Request
	records  []iam.AuditRecord
	counts   []uint64 // records decoded, by place in header.Sections
	section  int      // the place being decoded

	attachment   []byte
	acceptsNewer bool // see [VerifySnapshot]
}

type snapshotFrame struct {
	kind   byte
	body   []byte
	before uint64 // the digest of the file up to the frame
	sha    []byte // likewise, as SHA-256
}

func (r *snapshotReader) snapshot() (*Snapshot, error) {
	if err := r.begin(); err != nil {
		return nil, err
	}
	err := r.read()
	for ended := false; err == nil && !ended; {
		r.next, r.decoding = r.decoding, r.next
		r.decoded, r.loading = r.loading[:0], r.decoded
		var reading error
		r.together(func() { ended, err = r.decode() }, func() {
			r.load()
			reading = r.read()
		})
		if err == nil {
			err = reading
		}
	}
	if err != nil || r.header.IsNewer() {
		return nil, err
	}
	return r.verified()
}

// decode decodes a frame and reports whether it was the trailer.
func (r *snapshotReader) decode() (ended bool, err error) {
	switch f := &r.decoding; f.kind {
	case frameOfSection:
		return false, r.readRecords(f.body)
	case frameOfTrailer:
		return true, r.end(f.body, f.before)
	default:
		return false, fmt.Errorf("%w: frame of type %d where a section or the trailer is expected", ErrCorrupt, f.kind)
	}
}

func (r *snapshotReader) load() {
	for i := range r.loading {
		r.loader.Add(&r.loading[i])
	}
}

func (r *snapshotReader) begin() error {
	var start [len(snapshotMagic) + 2]byte
	if err := r.full(start[:]); err != nil {
		return err
	}
	if string(start[:len(snapshotMagic)]) != snapshotMagic {
		return fmt.Errorf("%w: not a snapshot, it begins with %q", ErrCorrupt, start[:len(snapshotMagic)])
	}
	if format := binary.BigEndian.Uint16(start[len(snapshotMagic):]); format != snapshotFormat {
		return fmt.Errorf("%w: snapshot format %d, only %d is known", ErrCorrupt, format, snapshotFormat)
	}
	if err := r.read(); err != nil {
		return err
	}
	if r.next.kind != frameOfHeader {
		return fmt.Errorf("%w: frame of type %d where the header is expected", ErrCorrupt, r.next.kind)
	}
	err := r.decodeHeader(true)
	if err == nil && !r.header.IsNewer() { // only a newer level can have further fields
		err = r.decodeHeader(false)
	}
	if err != nil {
		return fmt.Errorf("%w: header: %w", ErrCorrupt, err)
	}
	if !r.header.HasMAC() {
		r.sha = nil
	}
	return r.checkSections()
}

func (r *snapshotReader) decodeHeader(isLenient bool) error {
	r.header = Header{}
	r.c.Lenient = isLenient
	r.c.Reset(r.next.body)
	header.Code(r.c, &r.header)
	return r.c.Finish()
}

func (r *snapshotReader) checkSections() error {
	if r.header.IsNewer() && !r.acceptsNewer {
		return fmt.Errorf("%w: cluster version %d, this build has %d: install the newer doorward again", ErrUnknownSection, r.header.FeatureLevel, FeatureLevel)
	}
	for _, s := range r.header.Sections {
		if s.Required && !knownSection(s.ID) && !r.header.IsNewer() {
			return fmt.Errorf("%w: section %d", ErrUnknownSection, s.ID)
		}
	}
	r.counts = make([]uint64, len(r.header.Sections))
	return nil
}

func knownSection(id uint16) bool {
	t := iam.Table(id)
	return id >= uint16(iam.TableUsers) && id <= uint16(iam.LastTable) && released.Table(t) == t || id >= sectionRequests && id <= sectionAttachment
}

// read reads the next frame and checks its checksum, or, while the trailer is decoded, that
// there is none.
func (r *snapshotReader) read() error {
	if r.decoding.kind == frameOfTrailer {
		if _, err := r.in.ReadByte(); err != io.EOF {
			return fmt.Errorf("%w: data follows the trailer", ErrCorrupt)
		}
		return nil
	}
	f := &r.next
	f.before = r.digest.Sum64()
	if r.sha != nil {
		f.sha = r.sha.Sum(f.sha[:0])
	}
	var header [snapshotFrameHeader]byte
	if err := r.full(header[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(header[1:])
	if size > maxSnapshotFrame {
		return fmt.Errorf("%w: frame of %d bytes, the maximum is %d", ErrCorrupt, size, maxSnapshotFrame)
	}
	f.kind, f.body = header[0], append(f.body[:0], make([]byte, size)...)
	if err := r.full(f.body); err != nil {
		return err
	}
	var d xxhash.Digest
	d.Reset()
	d.Write(header[:])
	d.Write(f.body)
	var sum [8]byte
	if err := r.full(sum[:]); err != nil {
		return err
	}
	if binary.BigEndian.Uint64(sum[:]) != d.Sum64() {
		return fmt.Errorf("%w: checksum of a frame of type %d is wrong", ErrCorrupt, f.kind)
	}
	return nil
}

func (r *snapshotReader) full(b []byte) error {
	_, err := io.ReadFull(r.in, b)
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%w: it ends too early", ErrCorrupt)
	}
	r.digest.Write(b)
	if r.sha != nil {
		r.sha.Write(b)
	}
	return err
}

// readRecords reads the records of one section frame.
func (r *snapshotReader) readRecords(body []byte) error {
	if len(body) < 6 {
		return fmt.Errorf("%w: section frame of %d bytes", ErrCorrupt, len(body))
	}
	id, count := binary.BigEndian.Uint16(body), binary.BigEndian.Uint32(body[2:])
	for r.section < len(r.header.Sections) && r.header.Sections[r.section].ID != id {
		r.section++
	}
	if r.section == len(r.header.Sections) {
		return fmt.Errorf("%w: section %d is not at the position that the header declares", ErrCorrupt, id)
	}
	r.counts[r.section] += uint64(count)
	if !knownSection(id) || r.header.IsNewer() {
		return nil
	}
	r.c.Reset(body[6:])
	for range count {
		r.c.Next()
		if r.readRecord(id); r.c.Err() != nil {
			break
		}
	}
	if err := r.c.Finish(); err != nil {
		return fmt.Errorf("%w: section %d: %w", ErrCorrupt, id, err)
	}
	return nil
}

func (r *snapshotReader) readRecord(id uint16) {
	if id == sectionRequests {
		var req Request
		if request(r.c, &req); r.c.Err() == nil {
			r.requests = append(r.requests, req)
		}
		return
	}
	if id == sectionRecords {
		var rec iam.AuditRecord
		if auditRecord(r.c, &rec); r.c.Err() == nil {
			r.records = append(r.records, rec)
		}
		return
	}
	if id == sectionAttachment {
		r.readAttachment()
		return
	}
	if id == sectionItemMACs || id == sectionFileMAC {
		r.readMAC(id)
		return
	}
	r.decoded = append(r.decoded, iam.Change{})
	state.Code(r.c, iam.Table(id), &r.decoded[len(r.decoded)-1])
}

// end checks the trailer against what was read.
func (r *snapshotReader) end(body []byte, sum uint64) error {
	var records, read, want uint64
	r.c.Reset(body)
	trailer(r.c, &records, &want)
	if err := r.c.Finish(); err != nil {
		return fmt.Errorf("%w: trailer: %w", ErrCorrupt, err)
	}
	for i, s := range r.header.Sections {
		if r.counts[i] != s.Records {
			return fmt.Errorf("%w: section %d has %d records, the header declares %d", ErrCorrupt, s.ID, r.counts[i], s.Records)
		}
		read += r.counts[i]
	}
	if read != records || sum != want {
		return fmt.Errorf("%w: %d records with file sum %016x, the trailer declares %d with %016x", ErrCorrupt, read, sum, records, want)
	}
	return nil
}

// verified compares the sums of what was built with those of the header.
func (r *snapshotReader) verified() (*Snapshot, error) {
	v, err := r.loader.View(r.header.Index, r.together)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if PositionOf(v) != r.header.Position || v.SecretSum() != r.header.SecretSum {
		return nil, fmt.Errorf("%w: its records do not match the position and checksums in its header", ErrCorrupt)
	}
	var requests state.Sum
	for i := range r.requests {
		requests = requests.Add(r.requests[i].Sum())
	}
	if requests != r.header.RequestSum {
		return nil, fmt.Errorf("%w: its requests have sum %v, the header declares %v", ErrCorrupt, requests, r.header.RequestSum)
	}
	return &Snapshot{Header: r.header, View: v, Requests: r.requests, Records: r.records, MACs: r.macs, Attachment: r.attachment}, nil
}

var header = record.Told(func(c *record.Codec, h *Header) {
	position.Code(c, &h.Position)
	record.Number(c, &h.Term)
	record.Number(c, &h.FeatureLevel)
	c.Time(&h.Time)
	sum(c, &h.SecretSum)
	sum(c, &h.RequestSum)
	record.List(c, &h.Sections, func(s *Section) { section.Code(c, s) })
}, record.Since(6, func(c *record.Codec, h *Header) {
	c.Record(3, func() {
		record.Number(c, &h.Audit.Head.Sequence)
		c.Fixed(h.Audit.Head.Hash[:])
		record.Number(c, &h.Audit.Forwarded)
	})
}), record.Since(12, func(c *record.Codec, h *Header) {
	record.Number(c, &h.Skipped)
}))

var (
	position = record.Declare[Position]()
	section  = record.Declare[Section]()
)

func auditRecord(c *record.Codec, r *iam.AuditRecord) {
	c.Record(3, func() {
		record.Number(c, &r.Sequence)
		c.Fixed(r.Hash[:])
		c.Bytes(&r.Text)
	})
}

func request(c *record.Codec, r *Request) {
	c.Record(7, func() {
		record.Common(c, &r.Actor)
		c.Fixed(r.ID[:])
		c.Time(&r.Time)
		record.Number(c, &r.Index)
		record.Common(c, &r.Code)
		record.Common(c, &r.Reason)
		record.Number(c, &r.Count)
	})
}

func trailer(c *record.Codec, records, sum *uint64) {
	c.Record(2, func() {
		record.Number(c, records)
		record.Number(c, sum)
	})
}
