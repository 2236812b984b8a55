//go:build unix

package dev

import (
	"context"
	"log/slog"
	"path/filepath"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/private"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/internal/service"
)

// startLocalS3 runs the built-in server in this process. dir has its old versions.
func startLocalS3(config Config, dir string) (*s3Server, error) {
	var files *private.Backend
	failed, isOpen := make(chan error, 1), make(chan struct{})
	go func() { // a stop cannot wait for this, because it can wait for another process
		var err error
		files, err = private.Open(config.describeFiles(dir))
		failed <- err
	}()
	part := service.Start("S3 server", func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			if err != nil {
				return err
			}
		}
		defer fileserver.Maintain(files, config.UploadExpiry)()
		close(isOpen)
		<-ctx.Done()
		return nil
	})
	await := func(ctx context.Context) (gateway.Config, error) {
		c := gateway.Config{Region: s3Region}
		select {
		case <-ctx.Done():
			return c, errS3NotReady
		case <-isOpen:
		}
		c.UseLocalServer(fileserver.NewHandler(files, fileserver.Config{AccessKey: s3AccessKey, Log: config.newFileLogger()}), sigv4.Credentials{AccessKeyID: s3AccessKey})
		return c, nil
	}
	return &s3Server{part, await}, nil
}

func (c *Config) describeFiles(dir string) private.Config {
	files := private.Config{
		Objects: c.Objects, Metadata: dir, Marker: filepath.Join(dir, private.MarkerName),
		Disk: fileserver.ChooseSyncer(c.NoSync, c.newFileLogger()), Log: c.newFileLogger(), Reserve: private.DefaultReserve,
	}
	if s := c.Standalone; s != nil && s.ExpireVersions != 0 {
		files.VersionExpiry = private.VersionExpiry{Age: s.ExpireVersions, Buckets: []string{private.AllBuckets}}
	}
	return files
}

// newFileLogger has its own level, because the log of the file server is the only record of what has expired.
func (c *Config) newFileLogger() *slog.Logger { return slog.New(slog.NewTextHandler(c.Err, nil)) }
