package client

import (
	"context"
	"html"
	"net/http"
)

// CreateBucket creates a bucket at the S3 server or gateway with the URL endpoint, or at the store's s3_url if endpoint is empty.
func (c *Client) CreateBucket(ctx context.Context, endpoint, bucket string) error {
	b, err := c.S3Bucket(ctx, endpoint, bucket)
	if err != nil {
		return err
	}
	// In us-east-1, creating one's own bucket again succeeds.
	if _, _, err := b.Send(ctx, http.MethodHead, "", nil); err == nil {
		return &Error{Status: http.StatusConflict, Code: "BucketAlreadyExists", Message: "The bucket " + bucket + " already exists."}
	}
	var configuration string
	if b.region != region {
		configuration = `<CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><LocationConstraint>` +
			html.EscapeString(b.region) + `</LocationConstraint></CreateBucketConfiguration>`
	}
	_, _, err = c.sendToS3(ctx, http.MethodPut, b.url, b.region, configuration)
	return err
}
