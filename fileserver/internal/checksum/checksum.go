// Package checksum computes, combines and stores S3's checksums.
package checksum

import (
	"bytes"
	"encoding/base64"
	"hash"
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
)

// Default is the algorithm that S3 uses if a client names none.
const Default = "CRC64NVME"

// The types of a checksum.
const (
	FullObject = "FULL_OBJECT"
	Composite  = "COMPOSITE" // of the checksums of the parts
)

// Sum is an S3 checksum, or the zero value. Without a value, it is the kind of checksum that an upload has named.
type Sum struct {
	Algorithm string `json:"algorithm"`
	Type      string `json:"type,omitempty"`
	Value     string `json:"value,omitempty"`
}

// algorithms are S3's checksum algorithms, in the order of [Sum.Stored].
var algorithms = []string{"CRC32", "CRC32C", "SHA1", "SHA256", "CRC64NVME", "SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128"}

// IsAlgorithm reports whether S3 has an algorithm of that name.
func IsAlgorithm(name string) bool { return slices.Contains(algorithms, name) }

const headerPrefix = "X-Amz-Checksum-"

// Header returns the canonical name of the header with a checksum of an algorithm.
func Header(algorithm string) string { return http.CanonicalHeaderKey(headerPrefix + algorithm) }

// AlgorithmOf returns the algorithm whose checksum a header or trailer has, or "".
func AlgorithmOf(header string) string {
	if len(header) <= len(headerPrefix) || !strings.EqualFold(header[:len(headerPrefix)], headerPrefix) {
		return ""
	}
	if name := strings.ToUpper(header[len(headerPrefix):]); IsAlgorithm(name) {
		return name
	}
	return ""
}

// NewHash returns nil for an unknown algorithm.
func NewHash(algorithm string) hash.Hash {
	return sigv4.NewChecksum(strings.ToLower(headerPrefix + algorithm))
}

// Encode returns the value of a hash as S3 writes it.
func Encode(h hash.Hash) string { return base64.StdEncoding.EncodeToString(h.Sum(nil)) }

// Stored returns the JSON that the built-in server stores. It has a member for every algorithm.
func (s Sum) Stored() []byte {
	text := append(make([]byte, 0, 256), `{"Algorithm":"`+s.Algorithm+`","Type":"`+s.Type+`"`...)
	for _, algorithm := range algorithms {
		text = append(append(text, `,"`...), algorithm...)
		if algorithm == s.Algorithm && s.Value != "" {
			text = append(text, `":"`+s.Value+`"`...)
		} else {
			text = append(text, `":null`...)
		}
	}
	return append(text, '}')
}

// ParseStored returns the zero value for a missing or damaged attribute. No value needs an escape, and package json would take a
// tenth of the time of a listing or a small download.
func ParseStored(stored []byte) Sum {
	if !bytes.HasPrefix(stored, []byte("{")) || !bytes.HasSuffix(stored, []byte("}")) {
		return Sum{}
	}
	algorithm := findMember(stored, "Algorithm")
	for i := 0; algorithm == "" && i < len(algorithms); i++ { // versitygw can omit it
		if findMember(stored, algorithms[i]) != "" {
			algorithm = algorithms[i]
		}
	}
	if !IsAlgorithm(algorithm) {
		return Sum{}
	}
	return Sum{algorithm, findMember(stored, "Type"), findMember(stored, algorithm)}
}

// findMember returns "" unless the member is a string.
func findMember(object []byte, name string) string {
	_, rest, _ := bytes.Cut(object, []byte(`"`+name+`":"`))
	value, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(value)
}
