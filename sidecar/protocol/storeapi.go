package protocol

// StoreAPI is the response to a frame of TypeStoreAPI, which has one item of the same form with an
// empty address.
type StoreAPI struct {
	// Address is the HOST:PORT of the API of the node that the sidecar follows. It is empty if the
	// sidecar follows no node, or if the node does not report an address.
	Address string
}

// Append appends s as one item.
func (s *StoreAPI) Append(b []byte) ([]byte, error) {
	w := writer{b: b}
	item := w.begin()
	w.text(s.Address)
	w.end(item)
	return w.done(len(b), "store API")
}

func (s *StoreAPI) read(r reader) error {
	*s = StoreAPI{Address: r.text()}
	return r.err("store API")
}

// NextStoreAPI reads the next item of a request or response of TypeStoreAPI.
func (it *Items) NextStoreAPI(s *StoreAPI) (bool, error) { return it.next(s) }
