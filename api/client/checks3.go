package client

import (
	"context"
	"net/http"
)

// CheckS3 sends a signed ListBuckets request to the S3 server or gateway with the URL endpoint, and returns its error.
func (c *Client) CheckS3(ctx context.Context, endpoint, s3Region string) error {
	_, _, err := c.sendToS3(ctx, http.MethodGet, endpoint+"/", s3Region, "")
	return err
}
