package gateway

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

// attachPartList sets the verified body of a completion. A server that has received the parts without their checksums would
// reject a list with them. The ETags still identify the parts, whose checksums the gateway has verified.
func (x *exchange) attachPartList(out *http.Request) error {
	list, err := x.readDocument()
	if err != nil {
		return err
	}
	ownSums := headerChecksums(http.Header{contentMD5: out.Header[contentMD5]}) // the other checksums cover the whole object
	if _, err := io.Copy(io.Discard, &checksumReader{from: bytes.NewReader(list), sums: ownSums}); err != nil {
		return err
	}
	if !x.server.checksums {
		dropChecksums(out.Header)
		if list, err = removePartChecksums(list); err != nil {
			return err
		}
	}
	setDocument(out, list)
	return nil
}

// removePartChecksums returns the body of a completion with only the number and the ETag of each part.
func removePartChecksums(list []byte) ([]byte, error) {
	if !bytes.Contains(list, []byte("Checksum")) {
		return list, nil
	}
	var completion struct {
		XMLName xml.Name
		Parts   []struct{ PartNumber, ETag string } `xml:"Part"`
	}
	if s3.DecodeXML(list, &completion) != nil {
		return nil, newS3Error(s3.MalformedXML, http.StatusBadRequest, "The list of parts is not well-formed XML.")
	}
	completion.XMLName = xml.Name{Space: "http://s3.amazonaws.com/doc/2006-03-01/", Local: "CompleteMultipartUpload"}
	return xml.Marshal(completion)
}

// checkCompletionChecksum rejects a checksum of the whole object that the server would ignore, because the upload has not used its algorithm.
func (x *exchange) checkCompletionChecksum() error {
	if x.operation != s3.OpCompleteMultipartUpload || x.server.verifiesAllChecksums() {
		return nil
	}
	for _, sum := range headerChecksums(x.in.Header) {
		algorithm, isOfObject := strings.CutPrefix(sum.name, checksumPrefix)
		if !isOfObject || x.in.Header.Get(sum.name) == "" {
			continue
		}
		isUsed, err := x.usesAlgorithm(algorithm, sum)
		if err != nil {
			return err
		}
		if !isUsed {
			return newS3Error(sigv4.InvalidRequest, http.StatusBadRequest,
				"The "+sum.name+" cannot be verified. Name its algorithm when you create the upload, and send that checksum with each part.")
		}
	}
	return nil
}

// usesAlgorithm reports whether the parts of an upload were verified with an algorithm. Only some servers report that. Elsewhere,
// it is assumed for the algorithms that clients use by default, for the parts and for the completion.
func (x *exchange) usesAlgorithm(algorithm string, sum declaredChecksum) (bool, error) {
	if p := x.server.Product; !x.server.checksums || p != compat.BuiltIn && p != compat.MinIO && p != compat.Versitygw {
		return isWidelyVerified(sum), nil
	}
	query := encodeQuery(url.Values{"uploadId": {x.guard.Target().Upload}, "max-parts": {"1"}})
	response, err := x.query(x.newQuery(http.MethodGet, x.decision.Bucket, x.decision.Key, query))
	if err != nil || response.Status == http.StatusNotFound { // the server rejects the completion, or takes it as a retry
		return true, err
	}
	var upload struct{ ChecksumAlgorithm string }
	if response.Status != http.StatusOK || xml.Unmarshal(response.Body, &upload) != nil {
		return false, confine.NewQueryError("the checksum algorithm of the upload", s3.OpListParts, response.Status)
	}
	return strings.EqualFold(upload.ChecksumAlgorithm, algorithm), nil
}
