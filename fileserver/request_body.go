package fileserver

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// The limits for documents, in bytes. A list has 1,000 long keys, or 10,000 parts with their checksums.
const (
	maxSettingDocument = 256 << 10
	maxListDocument    = 4 << 20
)

// requestBody distinguishes the failure of a client from that of the disk.
type requestBody struct {
	decoded io.Reader
	failure error
	running *atomic.Int32 // [Handler.running]
}

// Read implements [io.Reader]. A request that waits for its client occupies no thread, so it gives up its slot. It gets
// the slot back even above the limit.
func (b *requestBody) Read(p []byte) (int, error) {
	b.running.Add(-1)
	n, err := b.decoded.Read(p)
	b.running.Add(1)
	if err == nil || err == io.EOF {
		return n, err
	}
	b.failure = err
	if fault.Code(err) == "" {
		return n, fault.ErrWrongLength
	}
	return n, err
}

var errSeveralChecksums = fault.InvalidRequest("A request can have only one x-amz-checksum- header or trailer.")

// findChecksum returns the checksum in the headers, or the zero value.
func (x *exchange) findChecksum() (sum checksum.Sum, _ error) {
	for name, values := range x.in.Header {
		algorithm := checksum.AlgorithmOf(name)
		if algorithm == "" || len(values) == 0 {
			continue
		}
		if values[0] == "" {
			return sum, fault.InvalidRequest("The header " + checksum.Header(algorithm) + " is empty.")
		}
		if sum.Algorithm != "" || len(values) > 1 {
			return sum, errSeveralChecksums
		}
		sum = checksum.Sum{Algorithm: algorithm, Value: values[0]}
	}
	return sum, nil
}

// readBodyChecksum returns the checksum that a header has, or only the algorithm of a trailer.
func (x *exchange) readBodyChecksum() (checksum.Sum, error) {
	sum, err := x.findChecksum()
	if err != nil {
		return sum, err
	}
	if trailer := x.get("X-Amz-Trailer"); trailer != "" {
		if sum.Algorithm != "" || checksum.AlgorithmOf(trailer) == "" {
			return sum, errSeveralChecksums
		}
		sum.Algorithm = checksum.AlgorithmOf(trailer)
	}
	if sum.Value != "" && decodeDigest(sum.Value, checksum.NewHash(sum.Algorithm).Size()) == nil {
		return sum, fault.InvalidRequest("The header " + checksum.Header(sum.Algorithm) + " does not have such a checksum in base64.")
	}
	if named := x.get("X-Amz-Sdk-Checksum-Algorithm"); named != "" && !strings.EqualFold(named, sum.Algorithm) {
		return sum, fault.InvalidRequest("The request has no checksum of the algorithm that x-amz-sdk-checksum-algorithm names.")
	}
	return sum, nil
}

// decodeDigest returns nil unless text is base64 for that number of bytes.
func decodeDigest(text string, size int) []byte {
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(raw) != size {
		return nil
	}
	return raw
}

// newBody returns the body with the checks that the headers demand. sum is that of the body.
func (x *exchange) newBody(sum checksum.Sum) (payload.Body, error) {
	body := payload.Body{Reader: &x.body, Size: x.length, Checksum: sum}
	if values := x.in.Header["Content-Md5"]; len(values) > 0 {
		body.MD5 = decodeDigest(values[0], md5.Size)
		if body.MD5 == nil {
			return body, fault.BadRequest("InvalidDigest", "Content-MD5 is not an MD5 in base64.")
		}
	}
	if decoded, ok := x.body.decoded.(*sigv4.Body); ok && sum.Algorithm != "" && sum.Value == "" {
		body.Trailer = func() string {
			if trailers := decoded.Trailers(); len(trailers) > 0 {
				return trailers[0].Value
			}
			return ""
		}
	}
	return body, nil
}

// readContent returns the body of an upload or a part.
func (x *exchange) readContent() (payload.Body, error) {
	switch {
	case x.length < 0:
		return payload.Body{}, fault.New(sigv4.MissingContentLength, http.StatusLengthRequired, "An upload needs the header Content-Length.")
	case x.length > payload.MaxSize:
		return payload.Body{}, fault.BadRequest(sigv4.EntityTooLarge, "An upload or a part has at most 5 GiB. Use a multipart upload.",
			"ProposedSize", fmt.Sprint(x.length), "MaxSizeAllowed", fmt.Sprint(int64(payload.MaxSize)))
	case x.get("X-Amz-Write-Offset-Bytes") != "":
		return payload.Body{}, fault.NotImplemented("This S3 server cannot append to an object.")
	}
	sum, err := x.readBodyChecksum()
	if err != nil {
		return payload.Body{}, err
	}
	return x.newBody(sum)
}

// readDocument returns a verified body of a limited size.
func (x *exchange) readDocument(limit int64) ([]byte, error) {
	sum, err := x.readBodyChecksum()
	if err != nil {
		return nil, err
	}
	return x.readDocumentWith(sum, limit)
}

func (x *exchange) readDocumentWith(sum checksum.Sum, limit int64) ([]byte, error) {
	body, err := x.newBody(sum)
	if err != nil {
		return nil, err
	}
	limited := &io.LimitedReader{R: body.Reader, N: limit + 1}
	body.Reader = limited
	var document bytes.Buffer
	_, _, err = body.Store(&document)
	if limited.N == 0 {
		return nil, fault.BadRequest("MaxMessageLengthExceeded", fmt.Sprintf("The document has more than %d bytes.", limit))
	}
	return document.Bytes(), err
}

// readSetting returns the document of an operation that changes a setting.
func (x *exchange) readSetting(limit int64) ([]byte, error) {
	document, err := x.readDocument(limit)
	if err == nil && len(document) == 0 {
		return nil, fault.BadRequest("MissingRequestBodyError", "The request has no document.")
	}
	return document, err
}

// decodeSetting reads the children of a document's root into the fields of a struct.
func (x *exchange) decodeSetting(value any) error {
	document, err := x.readSetting(maxSettingDocument)
	if err != nil {
		return err
	}
	return decodeXML(document, value)
}

func decodeXML(document []byte, value any) error {
	if err := s3.DecodeXML(document, value); err != nil {
		return fault.MalformedXML(fmt.Sprintf("The document is invalid: %.200v", err))
	}
	return nil
}
