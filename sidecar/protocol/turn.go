package protocol

// Turn queries when a request, or part of a body, may proceed without exceeding its payers' rate limits. The sender
// delays the client for that long.
//
// A request queues at one limit at a time, so a request that waits on its user's limit takes nothing from the
// account's limit meanwhile. The response gives the wait and the limit at which the next query resumes.
type Turn struct {
	AccessKey string // empty if anonymous
	Bucket    string // empty unless the request is allowed
	// Requests is the number of requests to start. Zero means that a request in progress is transferring bytes.
	Requests uint64
	Upload   uint64 // bytes
	Download uint64
	// Paid means that the caller already had a turn before the number of requests was known.
	Paid bool
	// From is the index of the first limit at which the request has not queued yet.
	From uint8
	// Left means that the client has disconnected: the limits before From are refunded.
	Left bool
}

const (
	isPaid = 1 << 0
	isLeft = 1 << 1
)

// Append appends t as one item of a turn frame.
func (t *Turn) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(t.AccessKey)
	w.text(t.Bucket)
	w.u64(t.Requests)
	w.u64(t.Upload)
	w.u64(t.Download)
	w.u8(bit(t.Paid, isPaid) | bit(t.Left, isLeft))
	w.u8(t.From)
	w.end(item)
	return w.done(len(b), "turn")
}

func (t *Turn) read(r reader) error {
	*t = Turn{AccessKey: r.text(), Bucket: r.text(), Requests: r.u64(), Upload: r.u64(), Download: r.u64()}
	flags := r.u8()
	t.Paid, t.Left, t.From = flags&isPaid != 0, flags&isLeft != 0, r.u8()
	return r.err("turn")
}

// TurnAnswer is the response to a [Turn].
type TurnAnswer struct {
	Wait uint32 // milliseconds; proceed at once if zero and More is false
	More bool   // query again after the wait, with From
	From uint8
	// Refusal is the reason why the request is rejected instead of queued; empty if it is not rejected.
	Refusal string
}

// Append appends a as one item of a response frame.
func (a *TurnAnswer) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.u32(a.Wait)
	w.u8(bit(a.More, 1))
	w.u8(a.From)
	w.text(a.Refusal)
	w.end(item)
	return w.done(len(b), "turn answer")
}

func (a *TurnAnswer) read(r reader) error {
	*a = TurnAnswer{Wait: r.u32(), More: r.u8()&1 != 0, From: r.u8(), Refusal: r.text()}
	return r.err("turn answer")
}

// NextTurn reads the next item of a turn frame.
func (it *Items) NextTurn(t *Turn) (bool, error) { return it.next(t) }

// NextTurnAnswer reads the next item of the response to a turn frame.
func (it *Items) NextTurnAnswer(a *TurnAnswer) (bool, error) { return it.next(a) }
