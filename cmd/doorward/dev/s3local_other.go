//go:build !unix

package dev

import "errors"

func startLocalS3(Config, string) (*s3Server, error) {
	return nil, errors.New("the built-in S3 server needs Linux or macOS: run it in WSL or in a container, or name another S3 server with --backend")
}
