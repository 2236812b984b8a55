package checksum

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// crc is a CRC whose register is reflected: its highest bit is the coefficient of x⁰.
type crc struct {
	polynomial uint64
	size       int // in bytes
}

var crcs = map[string]crc{
	"CRC32":     {crc32.IEEE, 4},
	"CRC32C":    {crc32.Castagnoli, 4},
	"CRC64NVME": {0x9a6c9329ac4bc9b5, 8},
}

// IsCRC reports whether an algorithm has a full-object checksum for a multipart upload.
func IsCRC(algorithm string) bool { return crcs[algorithm] != crc{} }

// one returns the polynomial 1.
func (c crc) one() uint64 { return 1 << (8*c.size - 1) }

// multiply returns a·b modulo the polynomial.
func (c crc) multiply(a, b uint64) (product uint64) {
	for bit := c.one(); bit != 0; bit >>= 1 {
		if a&bit != 0 {
			product ^= b
		}
		b = b>>1 ^ b&1*c.polynomial
	}
	return product
}

// shift multiplies a CRC by x to the power of a length in bits, as if that many zeros had followed its content.
func (c crc) shift(sum uint64, length int64) uint64 {
	for power := c.one() >> 8; length > 0; length >>= 1 {
		if length&1 != 0 {
			sum = c.multiply(sum, power)
		}
		power = c.multiply(power, power)
	}
	return sum
}

// Part is the checksum and the size of a part.
type Part struct {
	Value string
	Size  int64
}

// Combine returns the checksum of a kind for the concatenation of parts.
func Combine(kind Sum, parts []Part) (Sum, error) {
	composite, c := NewHash(kind.Algorithm), crcs[kind.Algorithm]
	if composite == nil || kind.Type == FullObject && !IsCRC(kind.Algorithm) {
		return Sum{}, fmt.Errorf("the upload has the unknown kind of checksum %q, %q", kind.Algorithm, kind.Type)
	}
	var whole uint64
	for i, p := range parts {
		raw, err := base64.StdEncoding.DecodeString(p.Value)
		if err != nil || len(raw) != composite.Size() {
			return Sum{}, fmt.Errorf("the checksum of the part at position %d is damaged", i+1)
		}
		composite.Write(raw)
		if kind.Type == FullObject {
			whole = c.shift(whole, p.Size) ^ binary.BigEndian.Uint64(append(make([]byte, 8-c.size, 8), raw...))
		}
	}
	kind.Value = fmt.Sprint(Encode(composite), "-", len(parts))
	if kind.Type == FullObject {
		kind.Value = base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, whole)[8-c.size:])
	}
	return kind, nil
}
