package payload

import (
	"hash"
	"io"
	"reflect"

	"github.com/minio/crc64nvme"
	"github.com/versity/versitygw/s3api/utils"
)

// ComputesOwnMD5 reports whether [Body.Store] computes an MD5 of a body, besides any of versitygw.
func ComputesOwnMD5(body io.Reader) bool {
	w, _ := withMD5(io.Discard, body)
	return w != io.Discard
}

// HasFastTrailer reports whether a body verifies its trailer with the fast CRC64NVME.
func HasFastTrailer(body io.Reader) bool {
	chunks := findReader[utils.UnsignedChunkReader](body)
	if chunks == nil {
		return false
	}
	hasher := findField[hash.Hash](chunks, "hasher")
	return hasher != nil && reflect.TypeOf(*hasher) == reflect.TypeOf(crc64nvme.New())
}
