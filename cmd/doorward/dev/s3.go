package dev

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/service"
)

// s3Server is a starting or running S3 server, which only this process's gateway can use.
type s3Server struct {
	*service.Part
	// await returns the gateway's configuration when the server is ready. It fails when ctx is done, as it is when the server has
	// failed. There is no timeout, because the first start migrates the metadata of every object of an earlier release.
	await func(ctx context.Context) (gateway.Config, error)
}

// The access key of the gateway, and the region of the S3 server.
const (
	s3AccessKey = "gateway"
	s3Region    = "us-east-1"
)

var errS3NotReady = errors.New("the S3 server is not responding")

// startS3 starts an S3 server with its objects in config.Objects.
func startS3(config Config) (*s3Server, error) {
	dir := filepath.Join(config.Dir, "backend")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(dir, 0o700); err != nil { // it may already exist, with another mode or owner
		return nil, err
	}
	if config.Shared {
		return startSharedS3(config, dir)
	}
	return startLocalS3(config, dir)
}
