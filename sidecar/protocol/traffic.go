package protocol

// Traffic is a gateway's report of finished requests with the same access key, bucket and action.
// The response to a traffic frame has no items.
type Traffic struct {
	AccessKey string // empty if anonymous
	Bucket    string // empty if the requests name no bucket
	Action    string // "s3:GetObject"
	Refused   bool   // the requests were denied before they reached the S3 server
	Requests  uint32
	Failed    uint32 // how many of Requests failed
	Received  uint64 // body bytes received from clients
	Sent      uint64 // body bytes sent to clients
	// Account is the billed account: the bucket's owner at decision time. Empty means the current owner.
	Account string
	Flowed  uint64 // bytes of Sent already charged to bandwidth limits
}

// Append appends t as one item of a traffic frame.
func (t *Traffic) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(t.AccessKey)
	w.text(t.Bucket)
	w.text(t.Action)
	w.u8(bit(t.Refused, 1))
	w.u32(t.Requests)
	w.u32(t.Failed)
	w.u64(t.Received)
	w.u64(t.Sent)
	if t.Account != "" || t.Flowed > 0 {
		w.text(t.Account)
		w.u64(t.Flowed)
	}
	w.end(item)
	return w.done(len(b), "traffic")
}

func (t *Traffic) read(r reader) error {
	*t = Traffic{AccessKey: r.text(), Bucket: r.text(), Action: r.text(), Refused: r.u8() == 1, Requests: r.u32(), Failed: r.u32(), Received: r.u64(), Sent: r.u64()}
	if r.rest != "" {
		t.Account, t.Flowed = r.text(), r.u64()
	}
	return r.err("traffic")
}

// NextTraffic reads the next item of a traffic frame.
func (it *Items) NextTraffic(t *Traffic) (bool, error) { return it.next(t) }
