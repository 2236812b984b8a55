package protocol

import "fmt"

// Listing queries which of up to [MaxNames] buckets the caller is allowed to see, in one round trip.
//
// A bucket is visible unless the first context is denied, or all the others are. A decision that needs
// more data than the listing provides is not a denial, because some requests would be allowed.
type Listing struct {
	// Verify authenticates the caller. The Resource of each context is the ARN suffix after the bucket
	// name: empty for the bucket itself, "/*" for its objects.
	Verify Verify
	Names  []string // bucket names
	// Backend is the S3 server that has these buckets; empty: the sidecar's own. A bucket whose record names another is not visible.
	Backend string
}

// MaxNames is the maximum number of names in a Listing.
const MaxNames = 10_000

// Append appends l as the item of a listing frame.
func (l *Listing) Append(b []byte) (_ []byte, err error) {
	w := writer{b: b}
	item := w.begin()
	w.tooLong = len(l.Names) > MaxNames
	w.u16(uint16(len(l.Names)))
	for _, name := range l.Names {
		w.text(name)
	}
	if w.b, err = l.Verify.Append(w.b); err != nil {
		return b, err
	}
	if l.Backend != "" {
		w.text(l.Backend)
	}
	w.end(item)
	return w.done(len(b), "listing")
}

func (l *Listing) read(r reader) error {
	n := int(r.u16())
	if n > MaxNames {
		return fmt.Errorf("%w: %d names, at most %d", ErrTooLarge, n, MaxNames)
	}
	l.Names = l.Names[:0]
	for range n {
		if r.bad {
			break
		}
		l.Names = append(l.Names, r.text())
	}
	caller := r.item()
	l.Backend = ""
	if r.rest != "" {
		l.Backend = r.text()
	}
	if err := r.err("listing"); err != nil {
		return err
	}
	return l.Verify.read(caller)
}

// ListingAnswer is the response to a Listing. Seen is meaningful only if Status is 200.
type ListingAnswer struct {
	Status  uint16
	Code    string
	Message string
	Seen    []bool // one entry per name, in the same order
	// Unrecorded has one entry per name if Cutoff is not zero. It marks the visible buckets to which Cutoff applies; see
	// [Object.Cutoff].
	Unrecorded []bool
	Cutoff     uint64
}

// Append appends l as the item of a response frame.
func (l *ListingAnswer) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u16(l.Status)
	w.text(l.Code)
	w.text(l.Message)
	w.u16(uint16(len(l.Seen)))
	w.tooLong = w.tooLong || len(l.Seen) > MaxNames
	for _, seen := range l.Seen {
		w.u8(bit(seen, 1))
	}
	if l.Cutoff != 0 {
		w.u64(l.Cutoff)
		for _, unrecorded := range l.Unrecorded {
			w.u8(bit(unrecorded, 1))
		}
	}
	w.end(item)
	return w.done(len(b), "listing answer")
}

func (l *ListingAnswer) read(r reader) error {
	*l = ListingAnswer{Status: r.u16(), Code: r.text(), Message: r.text()}
	l.Seen = parseBools(r.take(int(r.u16())))
	if r.rest != "" {
		if l.Cutoff = r.u64(); l.Cutoff != 0 {
			l.Unrecorded = parseBools(r.take(len(l.Seen)))
		}
	}
	return r.err("listing answer")
}

// parseBools returns the lowest bit of each byte, or nil for no bytes.
func parseBools(bytes string) []bool {
	if bytes == "" {
		return nil
	}
	all := make([]bool, len(bytes))
	for i := range all {
		all[i] = bytes[i]&1 != 0
	}
	return all
}

// NextListing reads the item of a listing frame.
func (it *Items) NextListing(l *Listing) (bool, error) { return it.next(l) }

// NextListingAnswer reads the response to a listing.
func (it *Items) NextListingAnswer(l *ListingAnswer) (bool, error) { return it.next(l) }
