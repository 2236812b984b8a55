package record

import (
	"encoding/binary"
	"errors"
)

// This file implements the packed form, which is hashed and in which sidecars store many records: the fields in order, with
// length-prefixed strings and lists. Only the process that wrote the bytes reads them, so errors have no details.

// AppendText appends a length-prefixed string.
func AppendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendFlag(b []byte, set bool) []byte {
	if set {
		return append(b, 1)
	}
	return append(b, 0)
}

var errDamaged = errors.New("record: the data is truncated or invalid")

func (c *Codec) failDamaged() { c.packed, c.err = "", errDamaged }

func (c *Codec) unpackNumber() (n uint64) {
	for i, shift := 0, 0; i < len(c.packed) && shift < 64; i, shift = i+1, shift+7 {
		b := c.packed[i]
		n |= uint64(b&0x7f) << shift
		if b < 0x80 {
			c.packed = c.packed[i+1:]
			return n
		}
	}
	c.failDamaged()
	return 0
}

func (c *Codec) unpackText() string {
	n := c.unpackNumber()
	if n > uint64(len(c.packed)) {
		c.failDamaged()
		return ""
	}
	s := c.packed[:n]
	c.packed = c.packed[n:]
	return s
}
