package payload

import (
	"crypto/md5"
	"encoding/base64"
	"hash"
	"io"
	"reflect"
	"strings"

	"github.com/minio/crc64nvme"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// versitygw wraps a request's body in readers that hash it, and has no options for them. Reusing its MD5 halves the instructions of
// an upload with Content-MD5, and replacing its CRC64NVME saves a third. If an update renames a field, uploads are slow but correct.

// withMD5 returns a writer that also computes the MD5, unless body already does that to verify Content-MD5.
func withMD5(w io.Writer, body io.Reader) (_ io.Writer, sum func() []byte) {
	if verifier := findReader[utils.HashReader](body); verifier != nil && verifier.Type() == utils.HashTypeContentMD5 {
		return w, func() []byte {
			raw, _ := base64.StdEncoding.DecodeString(verifier.Sum()) // versitygw has just encoded it
			return raw
		}
	}
	own := md5.New()
	return io.MultiWriter(w, own), func() []byte { return own.Sum(nil) }
}

// replaceSlowHash makes an unread body verify its trailer with the hash of [WithDefaultChecksum].
func replaceSlowHash(body io.Reader) {
	chunks := findReader[utils.UnsignedChunkReader](body)
	if chunks == nil || !strings.EqualFold(chunks.Algorithm(), checksum.Default) {
		return
	}
	if hasher := findField[hash.Hash](chunks, "hasher"); hasher != nil {
		*hasher = crc64nvme.New()
	}
}

// findReader returns the outermost reader of a type among those of a body, or nil.
func findReader[T any](body io.Reader) *T {
	var inner *io.Reader
	switch r := any(body).(type) {
	case *T:
		return r
	case *middlewares.MockChecksumReader:
		inner = findField[io.Reader](r, "rdr")
	case *utils.HashReader:
		inner = findField[io.Reader](r, "r")
	}
	if inner == nil {
		return nil
	}
	return findReader[T](*inner)
}

// findField returns an unexported field of the struct that a pointer points to, or nil if it has none of that name and type.
func findField[T any](pointer any, name string) *T {
	field := reflect.ValueOf(pointer).Elem().FieldByName(name)
	if !field.IsValid() || field.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(field.Addr().UnsafePointer())
}
