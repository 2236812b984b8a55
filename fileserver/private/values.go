package private

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// text returns nil for a missing attribute.
func (a attributes) text(name string) *string { return backend.GetPtrFromString(string(a[name])) }

// setText omits an empty value.
func (a attributes) setText(name string, value *string) {
	if aws.ToString(value) != "" {
		a[name] = []byte(*value)
	}
}

// decode leaves value unchanged if the attribute is missing.
func (a attributes) decode(name string, value any) error {
	stored, ok := a[name]
	if !ok {
		return nil
	}
	if err := json.Unmarshal(stored, value); err != nil {
		return fmt.Errorf("the attribute %s is damaged: %w", name, err)
	}
	return nil
}

func (a attributes) encode(name string, value any) (err error) {
	a[name], err = json.Marshal(value)
	return err
}

// pairs returns tags or user metadata. It omits damaged ones, so that the content stays readable.
func (a attributes) pairs(name string) (pairs map[string]string) {
	_ = a.decode(name, &pairs)
	return pairs
}

func (a attributes) setPairs(name string, pairs map[string]string) {
	if len(pairs) > 0 {
		_ = a.encode(name, pairs) // strings always have an encoding
	}
}

// receive writes a body, and adds its ETag and checksum.
func (a attributes) receive(body payload.Body, w io.Writer) error {
	etag, sum, err := body.Store(w)
	if err != nil {
		return err
	}
	a[etagAttribute] = []byte(etag)
	return a.encode(checksumsAttribute, sum.Stored())
}

// checksum returns the zero value for attributes without a valid checksum.
func (a attributes) checksum() checksum.Sum {
	var stored s3response.Checksum
	if json.Unmarshal(a[checksumsAttribute], &stored) != nil {
		return checksum.Sum{}
	}
	return checksum.FromStored(stored)
}

// checksumKind returns only the algorithm and the type, with which every release begins the attribute. Decoding all of it would take
// a tenth of a listing's time.
func (a attributes) checksumKind() checksum.Sum {
	rest, hasAlgorithm := bytes.CutPrefix(a[checksumsAttribute], []byte(`{"Algorithm":"`))
	algorithm, rest, hasType := bytes.Cut(rest, []byte(`","Type":"`))
	kind, _, _ := bytes.Cut(rest, []byte(`"`))
	if !hasAlgorithm || !hasType || !checksum.IsAlgorithm(string(algorithm)) {
		return a.checksum()
	}
	return checksum.Sum{Algorithm: string(algorithm), Type: string(kind)}
}

// only returns the attributes with the given names.
func (a attributes) only(names ...string) attributes {
	selected := attributes{}
	for _, name := range names {
		if value, ok := a[name]; ok {
			selected[name] = value
		}
	}
	return selected
}
