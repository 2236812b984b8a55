package move

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/doorward/doorward/gateway/confine"
)

// Request is an S3 request for a bucket or one of its objects.
type Request struct {
	Method, Key string
	Query       url.Values
	Header      http.Header
	Body        []byte
}

// ErrPrivateFile is the error of Send if a shared file system denies a request for an object. Its listings include private files.
var ErrPrivateFile = errors.New("the file system denies access")

// Bucket is a bucket at one S3 server.
type Bucket struct {
	Server, Region string
	Dialect        *confine.Dialect
	// Send signs a request with the gateway's key, and sends it. It is safe for concurrent use.
	Send func(context.Context, Request) (confine.Response, error)
}

// transient are the statuses after which S3 clients repeat a request.
var transient = []int{
	http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
}

// The pauses before a request is repeated. Each is twice as long as the previous one.
const firstPause, lastPause = 100 * time.Millisecond, 1600 * time.Millisecond

// send repeats reads and the requests for objects, which are idempotent, because a failure prolongs the freeze.
func (b *Bucket) send(ctx context.Context, purpose string, r Request) (confine.Response, error) {
	isRepeatable := r.Method == http.MethodGet || r.Key != ""
	response, err := b.Send(ctx, r)
	for pause := firstPause; err == nil && isRepeatable && slices.Contains(transient, response.Status) && pause <= lastPause; pause *= 2 {
		select {
		case <-time.After(pause):
			response, err = b.Send(ctx, r)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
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

// Exists reports whether the server has the bucket. It sends a listing, because the response to HEAD looks like a proxy's.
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
