package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ErrNoS3URL reports that neither the caller nor the store has the address of the S3 server.
var ErrNoS3URL = errors.New("the address of the S3 server is not known")

// S3Bucket is a bucket at an S3 server or gateway. It is safe for concurrent use.
type S3Bucket struct {
	client      *Client
	url, region string
}

// S3Bucket returns a bucket at the URL endpoint, or at the store's s3_url if endpoint is empty.
func (c *Client) S3Bucket(ctx context.Context, endpoint, name string) (*S3Bucket, error) {
	caller, err := Get(ctx, c, v1.GetCaller)
	if err != nil {
		return nil, err
	}
	if endpoint = cmp.Or(endpoint, c.config.S3, caller.S3); endpoint == "" {
		return nil, ErrNoS3URL
	}
	nodes, err := parseNodes(endpoint)
	if err != nil {
		return nil, err
	}
	return &S3Bucket{client: c, url: origin(nodes.current()) + "/" + url.PathEscape(name), region: cmp.Or(caller.S3Region, region)}, nil
}

// Send signs a request without a body with the client's credentials, and returns the response. An empty key means the bucket itself.
func (b *S3Bucket) Send(ctx context.Context, method, key string, query url.Values) (http.Header, []byte, error) {
	target := b.url
	if key != "" {
		target += "/" + strings.ReplaceAll(url.QueryEscape(key), "%2F", "/")
	}
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	target = strings.ReplaceAll(target, "+", "%20") // S3 servers differ in what a plus sign means
	return b.client.sendToS3(ctx, method, target, b.region, "")
}

// sendToS3 sends a request to an S3 server. A status other than 200 or 204 is an error.
func (c *Client) sendToS3(ctx context.Context, method, target, s3Region, body string) (http.Header, []byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	if err := c.sign(request, s3Region, "s3", []byte(body)); err != nil {
		return nil, nil, err
	}
	answer, content, err := c.do(request)
	if err != nil {
		return nil, nil, err
	}
	if answer.StatusCode == http.StatusOK || answer.StatusCode == http.StatusNoContent {
		return answer.Header, content, nil
	}
	rejected := &Error{Status: answer.StatusCode}
	if !rejected.readXML(content) {
		rejected.Code = iam.Code(fmt.Sprint("S3Status", answer.StatusCode))
		rejected.Message = origin(request.URL) + " did not send an S3 response; check the address" + c.describeProxy(request)
	}
	if answer.StatusCode >= 500 {
		return nil, nil, &Unavailable{Endpoint: origin(request.URL), Cause: rejected}
	}
	return nil, nil, rejected
}
