package private

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// setText omits an empty value.
func (a attributes) setText(name, value string) {
	if value != "" {
		a[name] = []byte(value)
	}
}

func encodeFlag(isOn bool) []byte {
	if isOn {
		return []byte(flagOn)
	}
	return []byte(flagOff)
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
	a[checksumsAttribute] = sum.Stored()
	return nil
}

// checksum returns the zero value for attributes without a valid checksum.
func (a attributes) checksum() checksum.Sum { return checksum.ParseStored(a[checksumsAttribute]) }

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
