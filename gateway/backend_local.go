package gateway

import (
	"net/http"
	"net/url"

	"github.com/doorward/doorward/authz/sigv4"
)

// UseLocalServer sets the S3 server to the built-in one in this process. server gets unsigned requests with decoded bodies, so the
// gateway verifies their SHA-256 and their trailers. server responds in the calling goroutine, and names key as the owner of buckets.
func (c *Config) UseLocalServer(server http.RoundTripper, key sigv4.Credentials) {
	c.Backend = &url.URL{Scheme: "http", Host: "doorward-s3"}
	c.Transport = server
	c.Key = key
	c.Hashes = new(false)
	c.isLocal = true
}
