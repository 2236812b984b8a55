package private

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
)

// origin is the value of [partsAttribute], as compressed JSON.
type origin struct {
	UploadID string  `json:"uploadId"`
	Parts    []int64 `json:"parts"` // the offset at which each part ends
}

func (o origin) pack() ([]byte, error) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if err := json.NewEncoder(w).Encode(o); err != nil {
		return nil, err
	}
	err := w.Close()
	return packed.Bytes(), err
}

// maxOriginBytes is above the size of the JSON for 10,000 parts.
const maxOriginBytes = 1 << 20

// unpackOrigin returns the zero value for a damaged attribute.
func unpackOrigin(packed []byte) (o origin) {
	var text io.Reader = bytes.NewReader(packed) // early releases of versitygw did not compress it
	if unpacked, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		text = unpacked
	}
	data, err := io.ReadAll(io.LimitReader(text, maxOriginBytes))
	if err != nil || json.Unmarshal(data, &o) != nil {
		return origin{}
	}
	return o
}

// origin returns the zero value for an object that was not uploaded in parts, or whose list of parts is damaged.
// The caller must not change the list.
func (f *file) origin() origin { return origins.load(f.attributes[partsAttribute], unpackOrigin) }

// origins saves each range of an object with 10,000 parts the 4 ms that unpacking their list takes.
var origins partLists
