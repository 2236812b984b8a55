package front

import (
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"

	"github.com/doorward/doorward/authz/sigv4"
)

// Payload is a request body with the headers that describe it.
type Payload struct {
	body   []byte
	hash   string // the value of X-Amz-Content-Sha256
	header http.Header
}

// An Encoding turns the content of an object into a request body.
type Encoding func(content []byte) Payload

// EncodeUnsigned sends the content without a checksum.
func EncodeUnsigned(content []byte) Payload {
	return Payload{body: content, hash: sigv4.UnsignedPayload}
}

// EncodeSHA256 signs the SHA-256 of the content.
func EncodeSHA256(content []byte) Payload {
	return Payload{body: content, hash: sigv4.HexBody(content)}
}

// EncodeTrailer sends the content in chunks of 64 KiB, followed by its CRC32.
func EncodeTrailer(content []byte) Payload {
	body := make([]byte, 0, len(content)+len(content)/1024)
	for chunk := range slices.Chunk(content, 64<<10) {
		body = fmt.Appendf(body, "%x\r\n%s\r\n", len(chunk), chunk)
	}
	sum := crc32.NewIEEE()
	sum.Write(content)
	body = fmt.Appendf(body, "0\r\nx-amz-checksum-crc32:%s\r\n\r\n", base64.StdEncoding.EncodeToString(sum.Sum(nil)))
	return Payload{body: body, hash: "STREAMING-UNSIGNED-PAYLOAD-TRAILER", header: http.Header{
		"Content-Encoding":             {"aws-chunked"},
		"X-Amz-Decoded-Content-Length": {fmt.Sprint(len(content))},
		"X-Amz-Sdk-Checksum-Algorithm": {"CRC32"},
		"X-Amz-Trailer":                {"x-amz-checksum-crc32"},
	}}
}

// Encode returns the payload of an object of size bytes.
func (s *Site) Encode(encode Encoding, size int) Payload { return encode(s.content[:size]) }
