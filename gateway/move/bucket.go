package move

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
)

// Request is an S3 request for a bucket or one of its objects.
type Request struct {
	Method, Key string
	Query       url.Values
	Header      http.Header
	Body        []byte
}

// ErrPrivateFile is the error of Send if a shared file system denies a HEAD request. Its listings include private files.
var ErrPrivateFile = errors.New("the file system denies access")

// Bucket is a bucket at one S3 server.
type Bucket struct {
	Server, Region string
	Dialect        *confine.Dialect
	// Send signs a request with the gateway's key, and sends it. It is safe for concurrent use.
	Send func(context.Context, Request) (confine.Response, error)
}

func (b *Bucket) send(ctx context.Context, purpose string, r Request) (confine.Response, error) {
	response, err := b.Send(ctx, r)
	if err != nil {
		err = fmt.Errorf("%s at %s: %w", purpose, b.Server, err)
	}
	return response, err
}

// describeFailure returns the error for an unexpected response.
func (b *Bucket) describeFailure(purpose string, r confine.Response) error {
	return fmt.Errorf("%s at %s: %s", purpose, b.Server, describeStatus(r))
}

func describeStatus(r confine.Response) string {
	code := string(r.Code())
	if code == "" {
		code = http.StatusText(r.Status)
	}
	return fmt.Sprintf("the S3 server returned %d %.100s", r.Status, code)
}

// Exists reports whether the server has the bucket. It sends a listing, because the response to HEAD cannot be told from a proxy's.
func (b *Bucket) Exists(ctx context.Context) (bool, error) {
	const purpose = "find the bucket"
	r, err := b.send(ctx, purpose, Request{Method: http.MethodGet, Query: url.Values{"list-type": {"2"}, "max-keys": {"1"}, "encoding-type": {"url"}}})
	switch {
	case err != nil, r.IsMissing():
		return false, err
	case r.Status != http.StatusOK:
		return false, b.describeFailure(purpose, r)
	}
	return true, nil
}

// listWarnings returns what the operator must know before the bucket leaves this server.
func (b *Bucket) listWarnings() []string {
	if b.Dialect.Product != compat.MinIO {
		return nil
	}
	return []string{fmt.Sprintf("The S3 server %s is MinIO, where an object such as item hides item/image from listings. Hidden objects are "+
		"neither copied nor compared. Search for them before the switch; see docs/replace-minio.md.", b.Server)}
}
