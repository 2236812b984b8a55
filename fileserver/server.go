// Package fileserver is Doorward's S3 server, which stores objects as plain files for a gateway on the same host.
//
// This package serves HTTP, with versitygw's handlers. Each mode is a [Backend] in a package of its own: private for a
// directory that belongs to the server, and shared for one in which users also work from a shell.
package fileserver

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api"
)

// Backend stores buckets and objects. A change that it has acknowledged survives a power failure. Its GetObject also
// serves HeadObject and GetObjectAttributes.
type Backend interface {
	backend.Backend
	// CheckRequest can reject a request before it is authenticated.
	CheckRequest(fiber.Ctx) error
	// ExpireUploads removes the multipart uploads that have received no part since cutoff, and logs each. With the
	// zero time, it only finishes removals that were interrupted.
	ExpireUploads(ctx context.Context, cutoff time.Time)
	// ExpireVersions removes the old versions that the backend is configured to expire, and logs a summary for each bucket.
	ExpireVersions(context.Context)
	// Findings returns the health conditions that hold. It can wait for some seconds for a mount.
	Findings() Findings
	// Space describes the disk as the last call of Findings has seen it. It returns nil if that is unknown.
	Space() *Space
}

// Config configures the server.
type Config struct {
	Address           string // the absolute path of a unix socket, or HOST:PORT
	SocketMode        string // octal
	AccessKey, Secret string // of the gateway
	// UploadExpiry is how long a multipart upload can receive no part. Zero means no expiration.
	UploadExpiry time.Duration
	// KeepAlive is the longest silence during a copy or the completion of an upload. Zero means 10 seconds.
	KeepAlive time.Duration
	// OnListen, if set, is called once the address is bound. An error stops the server.
	OnListen func() error
}

// heapBallast is allocated and never touched. With the small heap of this server, the garbage collector would otherwise take a tenth
// of the time of a small download.
const heapBallast = 16 << 20

// Serve serves files until ctx is done.
func Serve(ctx context.Context, files Backend, config Config) error {
	defer runtime.KeepAlive(make([]byte, heapBallast))
	defer files.Shutdown() // after the expiry has ended, because the next server can then open the directory
	var expiry sync.WaitGroup
	defer expiry.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	server, err := newHTTPServer(files, config)
	if err != nil {
		return err
	}
	expiry.Go(func() { expireUploads(ctx, files, config.UploadExpiry) })
	expiry.Go(func() { expireVersions(ctx, files) })
	failed := make(chan error, 2)
	if config.OnListen != nil {
		s3api.WithOnListen(func() {
			if err := config.OnListen(); err != nil {
				failed <- err
			}
		})(server)
	}
	go func() { failed <- server.ServeMultiPort([]string{config.Address}) }()
	select {
	case err = <-failed:
	case <-ctx.Done():
	}
	_ = server.ShutDown() // it fails if a request outlasts its timeout, which loses nothing that was acknowledged
	return err
}
