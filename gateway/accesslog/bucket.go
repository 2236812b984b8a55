package accesslog

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// ErrNotFound reports that an object or the bucket does not exist.
var ErrNotFound = errors.New("the bucket or object does not exist")

// Objects is the bucket of a log. [Bucket] implements it.
type Objects interface {
	// Owner returns the account that owns the bucket in the identity store.
	Owner(context.Context) (iam.AccountID, error)
	CreateBucket(context.Context) error
	Put(ctx context.Context, key string, content []byte) error
	Get(ctx context.Context, key string) ([]byte, error)
	// Delete succeeds if the object does not exist.
	Delete(ctx context.Context, key string) error
	// List returns the keys with a prefix. With folders, it returns each subfolder instead of its keys.
	List(ctx context.Context, prefix string, folders bool) ([]string, error)
}

// Bucket is a bucket on the gateway's S3 server.
type Bucket struct {
	Name, Region string
	// Authorize is [sidecar.Authorizer.AuthorizeObjects].
	Authorize func(context.Context, *sidecar.Request, *sidecar.Decision, func(*sidecar.Decision))
	// NewRequest returns a request to the S3 server, and Send signs it with the server's key and sends it.
	NewRequest func(ctx context.Context, method, bucket, key string, header http.Header, query string) *http.Request
	Send       func(*http.Request) (*http.Response, error)
}

const (
	requestTimeout = 30 * time.Second
	// maxResponse exceeds the size of any object of the log, and of any page of a listing.
	maxResponse = 16 << 20
)

// Owner implements [Objects]. It queries a CORS preflight, for which a sidecar names the owner and records no denial.
func (b *Bucket) Owner(ctx context.Context) (iam.AccountID, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	q := sidecar.FromHTTP(&http.Request{Method: http.MethodOptions, Host: "127.0.0.1", RequestURI: "/" + b.Name + "/" + beganKey})
	q.SourceRewritten = true
	var d sidecar.Decision
	b.Authorize(ctx, &q, &d, func(*sidecar.Decision) {})
	if d.Bucket != b.Name {
		return "", fmt.Errorf("the sidecar did not report the bucket's owner: %s", d.Message())
	}
	return d.BucketAccount, nil
}

// CreateBucket implements [Objects].
func (b *Bucket) CreateBucket(ctx context.Context) error {
	var body bytes.Buffer
	if b.Region != "us-east-1" {
		body.WriteString(`<CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><LocationConstraint>`)
		_ = xml.EscapeText(&body, []byte(b.Region)) // writes to a bytes.Buffer cannot fail
		body.WriteString("</LocationConstraint></CreateBucketConfiguration>")
	}
	_, err := b.call(ctx, http.MethodPut, "", nil, body.Bytes())
	return err
}

// Put implements [Objects].
func (b *Bucket) Put(ctx context.Context, key string, content []byte) error {
	_, err := b.call(ctx, http.MethodPut, key, nil, content)
	return err
}

// Get implements [Objects].
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, error) {
	return b.call(ctx, http.MethodGet, key, nil, nil)
}

// Delete implements [Objects].
func (b *Bucket) Delete(ctx context.Context, key string) error {
	_, err := b.call(ctx, http.MethodDelete, key, nil, nil)
	return ignoreNotFound(err)
}

// List implements [Objects].
func (b *Bucket) List(ctx context.Context, prefix string, folders bool) (all []string, err error) {
	query := url.Values{"list-type": {"2"}, "max-keys": {"1000"}, "prefix": {prefix}}
	if folders {
		query.Set("delimiter", "/")
	}
	for {
		text, err := b.call(ctx, http.MethodGet, "", query, nil)
		if err != nil {
			return nil, err
		}
		page, next, err := s3list.ReadObjects(bytes.NewReader(text), query.Get("continuation-token"))
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", prefix, err)
		}
		for _, object := range page.Contents {
			all = append(all, object.Key)
		}
		all = append(all, page.Folders...)
		if next == "" {
			return all, nil
		}
		query.Set("continuation-token", next)
	}
}

// call sends a request and returns the body of a successful response.
func (b *Bucket) call(ctx context.Context, method, key string, query url.Values, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	header := http.Header{"X-Amz-Content-Sha256": {sigv4.UnsignedPayload}}
	r := b.NewRequest(ctx, method, b.Name, key, header, strings.ReplaceAll(query.Encode(), "+", "%20"))
	if len(body) > 0 {
		sum := md5.Sum(body) // buckets with Object Lock require it
		header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	response, err := b.Send(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	switch {
	case response.StatusCode == http.StatusNotFound:
		return nil, fmt.Errorf("%s %s/%s: %w", method, b.Name, key, ErrNotFound)
	case response.StatusCode >= 300:
		return nil, fmt.Errorf("%s %s/%s: the S3 server returned %d %s", method, b.Name, key, response.StatusCode, findErrorCode(text))
	}
	return text, err
}
