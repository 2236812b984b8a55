package gateway

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

const (
	contentSum = "X-Amz-Content-Sha256"
	contentMD5 = "Content-Md5"
	// checksumPrefix starts the headers that carry or request a checksum of the body.
	checksumPrefix = "X-Amz-Checksum-"
)

// attachBody sets the body of out. The client's checksums are verified before the object is stored: by the server if
// it supports them, and otherwise by the gateway, before it sends the last byte.
func (x *exchange) attachBody(out *http.Request) (err error) {
	delete(out.Header, "X-Amz-Sdk-Checksum-Algorithm") // only the client's SDK uses it
	if !setsACL(x.operation) {
		dropACL(out.Header)
	}
	if x.operation == s3.OpCompleteMultipartUpload && (!x.server.checksums || x.in.ContentLength < 0) {
		return x.attachPartList(out)
	}
	if x.document == nil && x.hasDocumentBody() {
		if _, err := x.readDocument(); err != nil {
			return err
		}
	}
	if x.document != nil {
		if err := x.checkTargetBuckets(); err != nil {
			return err
		}
		return x.attachDocument(out)
	}
	if out.Body, out.ContentLength, err = x.decodeBody(); err != nil {
		return err
	}
	if out.ContentLength < 0 && x.operation.Has(s3.StoresBody) {
		return errLength
	}
	if x.operation.Has(s3.StoresBody) && !x.guard.IsPart() && !isWhole(x.in.Header["Content-Range"], out.ContentLength) {
		return errPartial
	}
	if names := x.in.Header.Get("X-Amz-Trailer"); x.unframed != nil && names != "" && x.forwardsChecksums() {
		if x.backend.config.isLocal { // x.verifier verifies the trailer, and the server computes the same checksum
			out.Header["X-Amz-Trailer"] = x.newValues(names)
		} else {
			x.frame(out, x.unframed, names)
		}
		return nil
	}
	payload := declaredPayloadHash(x.in)
	x.addVerification(out, payload)
	if out.ContentLength == 0 {
		if x.verifier != nil { // the checksums of an empty body are verified too
			if _, err := io.Copy(io.Discard, x.verifier); err != nil {
				return err
			}
		}
		out.Body = nil // net/http would copy from NoBody
	}
	out.Header[contentSum] = x.newValues(payload)
	unproven := x.operation.Has(s3.StoresBody) && out.ContentLength > 0 && payload == sigv4.UnsignedPayload && len(headerChecksums(out.Header)) == 0
	// Parts need no trailer: a client does not complete an upload with a failed part, and versitygw would require the
	// part's checksum again at completion.
	if unproven && x.server.Has(compat.StoresTruncatedUploads) && x.server.checksums && !x.guard.IsPart() {
		x.frame(out, addTrailer(out.Body), ownTrailer)
	}
	return nil
}

// errLength rejects an upload whose size is not known in advance.
var errLength = newS3Error(sigv4.MissingContentLength, http.StatusLengthRequired, "You must provide the Content-Length HTTP header.")

var errPartial = newS3Error(sigv4.InvalidArgument, http.StatusBadRequest,
	"An upload replaces the whole object, so it cannot be resumed with Content-Range. Send the whole file, or use a multipart upload.")

// isWhole reports whether the values of Content-Range, if any, describe a body as the whole object.
func isWhole(ranges []string, length int64) bool {
	return !slices.ContainsFunc(ranges, func(r string) bool {
		return r != "" && r != fmt.Sprintf("bytes 0-%d/%d", length-1, length) && (length > 0 || r != "bytes */0")
	})
}

// hasDocumentBody reports whether the body is a configuration document and not object content, which can have any
// size. Some servers reject current checksums on such documents.
func (x *exchange) hasDocumentBody() bool {
	return (x.in.Method == http.MethodPut && !x.operation.Has(s3.StoresBody) || x.operation.Has(s3.WritesElsewhere)) && x.in.ContentLength != 0 ||
		x.operation == s3.OpSelectObjectContent && x.in.ContentLength < 0 // a stream of unknown length cannot be verified
}

// attachDocument sets the buffered document as the body of out, with Content-MD5, the only checksum that all servers
// accept.
func (x *exchange) attachDocument(out *http.Request) error {
	if !x.rewritten {
		if _, err := io.Copy(io.Discard, &checksumReader{from: bytes.NewReader(x.document), sums: headerChecksums(out.Header)}); err != nil {
			return err
		}
	}
	dropChecksums(out.Header)
	setDocument(out, x.document)
	return nil
}

func setDocument(out *http.Request, document []byte) {
	out.Body, out.ContentLength = http.NoBody, int64(len(document))
	if len(document) > 0 {
		out.Body = io.NopCloser(bytes.NewReader(document))
	}
	sum := md5.Sum(document)
	out.Header[contentMD5] = []string{base64.StdEncoding.EncodeToString(sum[:])}
	out.Header[contentSum] = []string{sigv4.HexBody(document)}
}

// dropChecksums removes the headers that carry or request S3 checksums.
func dropChecksums(header http.Header) {
	for name := range header {
		if strings.HasPrefix(name, checksumPrefix) {
			delete(header, name)
		}
	}
}

// forwardsChecksums reports whether the server receives the client's S3 checksums.
func (x *exchange) forwardsChecksums() bool {
	return x.server.checksums || x.server.Has(compat.RequiresLockDigest) && x.in.Header[contentMD5] == nil &&
		(x.fields().Has("X-Amz-Object-Lock-Mode") || x.fields().Has("X-Amz-Object-Lock-Legal-Hold"))
}

// addVerification makes the gateway verify the checksums that the server does not verify.
func (x *exchange) addVerification(out *http.Request, payload string) {
	var sums []declaredChecksum
	if !x.server.verifiesPayload || x.in.Method == http.MethodPut && out.ContentLength == 0 { // versitygw creates a folder object without checking the hash
		sums = payloadSum(payload)
	}
	coversBody := x.in.Method == http.MethodPut || x.operation.Has(s3.StoresBody) // the checksum of a completion covers the whole object
	if coversBody && (!x.server.checksums || x.server.Has(compat.IgnoresChecksums)) {
		sums = append(sums, headerChecksums(x.in.Header)...)
	} else if coversBody && !x.server.verifiesAllChecksums() {
		sums = append(sums, slices.DeleteFunc(headerChecksums(x.in.Header), isWidelyVerified)...)
	}
	if !x.forwardsChecksums() {
		dropChecksums(out.Header)
	}
	switch {
	case len(sums) == 0 || out.ContentLength < 0:
	case x.verifier != nil:
		x.verifier.from = &checksumReader{from: x.verifier.from, sums: sums}
	default:
		x.verifier = &verifyingReader{from: &checksumReader{from: out.Body, sums: sums}, left: out.ContentLength}
		out.Body = x.verifier
	}
}

// isWidelyVerified reports whether every server that accepts checksums has the algorithm. MinIO ignores the headers of newer ones.
func isWidelyVerified(sum declaredChecksum) bool {
	return slices.Contains([]string{contentMD5, "Crc32", "Crc32c", "Crc64nvme", "Sha1", "Sha256"}, strings.TrimPrefix(sum.name, checksumPrefix))
}

// declaredChecksum is a checksum that the client declares for a body.
type declaredChecksum struct {
	hash.Hash
	want []byte
	code iam.Code
	name string
}

// payloadSum returns the checksum in an x-amz-content-sha256 value, or nil if the value is not a hash.
func payloadSum(payload string) []declaredChecksum {
	want, err := hex.DecodeString(payload)
	if err != nil {
		return nil
	}
	return []declaredChecksum{{sha256.New(), want, sigv4.XAmzContentSHA256Mismatch, "x-amz-content-sha256"}}
}

// headerChecksums returns the checksums in header. A value that is not valid base64 fails verification.
func headerChecksums(header http.Header) (sums []declaredChecksum) {
	const prefix = "x-amz-checksum-"
	for name, values := range header {
		var digest hash.Hash
		switch {
		case name == contentMD5:
			digest = md5.New()
		case len(name) > len(prefix) && strings.EqualFold(name[:len(prefix)], prefix): // lowering every name would allocate
			digest = sigv4.NewChecksum(strings.ToLower(name))
		}
		if digest != nil && len(values) > 0 {
			want, _ := base64.StdEncoding.DecodeString(values[0])
			sums = append(sums, declaredChecksum{digest, want, sigv4.BadDigest, name})
		}
	}
	return sums
}

// checksumReader returns [io.EOF] only if the body matches all its checksums.
type checksumReader struct {
	from io.Reader
	sums []declaredChecksum
}

func (s *checksumReader) Read(b []byte) (int, error) {
	n, err := s.from.Read(b)
	for i := range s.sums {
		s.sums[i].Write(b[:n])
	}
	if err == io.EOF {
		for i := range s.sums {
			if sum := &s.sums[i]; !bytes.Equal(sum.Sum(nil), sum.want) {
				return n, newS3Error(sum.code, http.StatusBadRequest, "The "+sum.name+" that you specified did not match what we received.")
			}
		}
	}
	return n, err
}
