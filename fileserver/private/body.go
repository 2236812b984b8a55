package private

import (
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3err"
)

// wholeBody fails if a body ends before its announced length. versitygw would store the fragment.
type wholeBody struct {
	body io.Reader
	left int64
}

func newWholeBody(body io.Reader, length *int64) middlewares.ChecksumReader {
	return &wholeBody{body, aws.ToInt64(length)}
}

func (b *wholeBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	b.left -= int64(n)
	if err == io.EOF && b.left > 0 || err == io.ErrUnexpectedEOF {
		return n, s3err.GetAPIError(s3err.ErrContentLengthMismatch)
	}
	return n, err
}

// Algorithm returns "" unless the body verifies a trailing checksum.
func (b *wholeBody) Algorithm() string {
	if trailer, ok := b.body.(middlewares.ChecksumReader); ok {
		return trailer.Algorithm()
	}
	return ""
}

func (b *wholeBody) Checksum() string {
	if trailer, ok := b.body.(middlewares.ChecksumReader); ok {
		return trailer.Checksum()
	}
	return ""
}
