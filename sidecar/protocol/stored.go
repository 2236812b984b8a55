package protocol

// Stored is a gateway's report on a bucket: that it exists, its measured size, that it was deleted, or that data
// is about to be added to it. Without a bucket name, it queries whether any bucket must be measured; with Measured
// also set, it reports that the server has listed its buckets and that a report on each follows.
type Stored struct {
	Bucket   string
	Measured bool
	Gone     bool
	Added    bool // Bytes and Objects are about to be stored
	Bytes    uint64
	Objects  uint64
	// Failed means that Bytes and Objects were announced but not stored. Age is the time since the announcement in
	// milliseconds: a bucket that has been measured since then no longer counts them.
	Failed bool
	Age    uint32
	// Backend is the S3 server that the report is about; empty: the sidecar's own. It does not matter with Added or Failed.
	Backend string
	// Skipped means that the gateway does not measure the bucket, for which the sidecar has set OfOperator.
	Skipped bool
}

const (
	isMeasured = 1 << 0
	isGone     = 1 << 1
	isAdded    = 1 << 2
	isFailed   = 1 << 3
	isSkipped  = 1 << 4
)

// Append appends s as one item of a stored frame.
func (s *Stored) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(s.Bucket)
	w.u8(bit(s.Measured, isMeasured) | bit(s.Gone, isGone) | bit(s.Added, isAdded) | bit(s.Failed, isFailed) | bit(s.Skipped, isSkipped))
	w.u64(s.Bytes)
	w.u64(s.Objects)
	if s.Failed {
		w.u32(s.Age)
	}
	if s.Backend != "" {
		w.text(s.Backend)
	}
	w.end(item)
	return w.done(len(b), "stored")
}

func (s *Stored) read(r reader) error {
	*s = Stored{Bucket: r.text()}
	flags := r.u8()
	s.Measured, s.Gone, s.Added = flags&isMeasured != 0, flags&isGone != 0, flags&isAdded != 0
	s.Skipped = flags&isSkipped != 0
	s.Bytes, s.Objects = r.u64(), r.u64()
	if s.Failed = flags&isFailed != 0; s.Failed {
		s.Age = r.u32()
	}
	if r.rest != "" {
		s.Backend = r.text()
	}
	return r.err("stored")
}

// StoredAnswer is the response to a [Stored].
type StoredAnswer struct {
	Measure bool   // the bucket counts against a quota
	New     bool   // it counts against a quota and has not been measured yet
	Full    bool   // the addition would exceed a quota and was not counted
	Shown   bool   // it has no quota and is measured for display only
	Percent uint16 // the highest utilization among its quotas
	// Elsewhere means that the report was ignored, because the bucket's record names another S3 server. Unrecorded means that the
	// bucket is not served, because the servers have names and it has no record.
	Elsewhere, Unrecorded bool
	// OfOperator means that a bucket without a quota belongs to the operator's account. It is set only if the store can list
	// a bucket without its size.
	OfOperator bool
}

// Append appends a as one item of a response frame.
func (a *StoredAnswer) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u8(bit(a.Measure, 1) | bit(a.New, 2) | bit(a.Full, 4) | bit(a.Shown, 8) | bit(a.Elsewhere, 16) | bit(a.Unrecorded, 32) | bit(a.OfOperator, 64))
	w.u16(a.Percent)
	w.end(item)
	return w.done(len(b), "stored answer")
}

func (a *StoredAnswer) read(r reader) error {
	flags := r.u8()
	*a = StoredAnswer{Measure: flags&1 != 0, New: flags&2 != 0, Full: flags&4 != 0, Shown: flags&8 != 0, Percent: r.u16()}
	a.Elsewhere, a.Unrecorded = flags&16 != 0, flags&32 != 0
	a.OfOperator = flags&64 != 0
	return r.err("stored answer")
}

// NextStored reads the next item of a stored frame.
func (it *Items) NextStored(s *Stored) (bool, error) { return it.next(s) }

// NextStoredAnswer reads the next item of the response to a stored frame.
func (it *Items) NextStoredAnswer(a *StoredAnswer) (bool, error) { return it.next(a) }
