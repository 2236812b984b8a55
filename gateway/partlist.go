package gateway

import (
	"bytes"
	"encoding/xml"
	"io"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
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
	if xml.Unmarshal(list, &completion) != nil {
		return nil, newS3Error(s3.MalformedXML, http.StatusBadRequest, "The list of parts is not well-formed XML.")
	}
	completion.XMLName = xml.Name{Space: "http://s3.amazonaws.com/doc/2006-03-01/", Local: "CompleteMultipartUpload"}
	return xml.Marshal(completion)
}
