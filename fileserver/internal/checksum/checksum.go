// Package checksum converts S3's checksums between one value and the structs that have a field for each algorithm.
package checksum

import (
	"reflect"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"
)

// Default is the algorithm that S3 uses if a client names none.
const Default = "CRC64NVME"

// Sum is an S3 checksum, or the zero value.
type Sum struct {
	Algorithm string `json:"algorithm"`
	Type      string `json:"type,omitempty"`
	Value     string `json:"value,omitempty"`
}

// algorithms are S3's checksum algorithms. The types of the SDK have a field ChecksumALGORITHM for each.
var algorithms = []string{"CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256", "SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128"}

// IsAlgorithm reports whether S3 has an algorithm of that name.
func IsAlgorithm(name string) bool { return slices.Contains(algorithms, name) }

// In returns the checksum in the struct of the SDK that input points to.
func In(input any) Sum { return find(input, "Checksum") }

func find(input any, fieldPrefix string) Sum {
	fields := reflect.ValueOf(input).Elem()
	for _, algorithm := range algorithms {
		if value := fields.FieldByName(fieldPrefix + algorithm).Interface().(*string); value != nil && *value != "" {
			return Sum{Algorithm: algorithm, Value: *value}
		}
	}
	return Sum{}
}

// CopyTo sets the checksum's value in the struct of the SDK that output points to.
func (c Sum) CopyTo(output any) { c.set(output, "Checksum") }

func (c Sum) set(output any, fieldPrefix string) {
	if c.Value != "" {
		reflect.ValueOf(output).Elem().FieldByName(fieldPrefix + c.Algorithm).Set(reflect.ValueOf(&c.Value))
	}
}

// FromStored converts the form in which versitygw stores a checksum.
func FromStored(stored s3response.Checksum) Sum {
	c := find(&stored, "")
	if c.Value == "" {
		c.Algorithm = string(stored.Algorithm)
	}
	c.Type = string(stored.Type)
	return c
}

// Stored returns the form in which versitygw stores a checksum.
func (c Sum) Stored() s3response.Checksum {
	stored := s3response.Checksum{Algorithm: types.ChecksumAlgorithm(c.Algorithm), Type: types.ChecksumType(c.Type)}
	c.set(&stored, "")
	return stored
}
