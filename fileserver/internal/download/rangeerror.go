package download

import (
	"bytes"

	"github.com/versity/versitygw/s3err"
)

// emptyRangeError rejects a range of an empty object. versitygw omits a size of zero, but the AWS CRT needs it to repeat the
// download without a range.
type emptyRangeError struct{ s3err.InvalidRangeError }

// XMLBody implements [s3err.S3Error].
func (e emptyRangeError) XMLBody(requestID, hostID string) []byte {
	body := e.InvalidRangeError.XMLBody(requestID, hostID)
	return bytes.Replace(body, []byte("</Error>"), []byte("<ActualObjectSize>0</ActualObjectSize></Error>"), 1)
}
