package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ErrNoS3URL reports that neither the caller nor the store has the address of the S3 server.
var ErrNoS3URL = errors.New("the address of the S3 server is not known")

// CreateBucket creates a bucket at the S3 server or gateway with the URL endpoint, or at the store's s3_url if endpoint is empty.
func (c *Client) CreateBucket(ctx context.Context, endpoint, bucket string) error {
	caller, err := Get(ctx, c, v1.GetCaller)
	if err != nil {
		return err
	}
	if endpoint = cmp.Or(endpoint, c.config.S3, caller.S3); endpoint == "" {
		return ErrNoS3URL
	}
	nodes, err := parseNodes(endpoint)
	if err != nil {
		return err
	}
	target, s3Region := origin(nodes.current())+"/"+url.PathEscape(bucket), cmp.Or(caller.S3Region, region)
	// In us-east-1, creating one's own bucket again succeeds.
	if c.sendToS3(ctx, http.MethodHead, target, s3Region, "") == nil {
		return &Error{Status: http.StatusConflict, Code: "BucketAlreadyExists", Message: "The bucket " + bucket + " already exists."}
	}
	var configuration string
	if s3Region != region {
		configuration = `<CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><LocationConstraint>` +
			html.EscapeString(s3Region) + `</LocationConstraint></CreateBucketConfiguration>`
	}
	return c.sendToS3(ctx, http.MethodPut, target, s3Region, configuration)
}

// sendToS3 sends a request to an S3 server. A status other than 200 is an error.
func (c *Client) sendToS3(ctx context.Context, method, target, s3Region, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		return err
	}
	if err := c.sign(request, s3Region, "s3", []byte(body)); err != nil {
		return err
	}
	answer, content, err := c.do(request)
	if err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	rejected := &Error{Status: answer.StatusCode}
	if !rejected.readXML(content) {
		rejected.Code = iam.Code(fmt.Sprint("S3Status", answer.StatusCode))
		rejected.Message = origin(request.URL) + " did not send an S3 response; check the address" + c.describeProxy(request)
	}
	if answer.StatusCode >= 500 {
		return &Unavailable{Endpoint: origin(request.URL), Cause: rejected}
	}
	return rejected
}
