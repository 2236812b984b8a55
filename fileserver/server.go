// Package fileserver is Doorward's S3 server, which stores objects as plain files for a gateway on the same host.
//
// A [Handler] turns a request into a call of a [Backend], and returns the response as a value. A gateway calls it in its own
// process, or through [Serve]. The files op_*.go have the operations. Each mode is a backend in a package of its own: private for
// a directory that belongs to the server, and shared for one in which users also work from a shell.
package fileserver

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/transfer"
)

// Config configures the server.
type Config struct {
	Address           string      // the absolute path of a unix socket, or HOST:PORT
	SocketMode        os.FileMode // of a unix socket
	AccessKey, Secret string      // of the gateway
	// UploadExpiry is how long a multipart upload can receive no part. Zero means no expiration.
	UploadExpiry time.Duration
	// KeepAlive is the longest silence during a copy or the completion of an upload. Zero means 10 seconds.
	KeepAlive time.Duration
	// Log, if set, receives the errors whose cause a client does not get.
	Log *slog.Logger
	// OnListen, if set, is called once the address is bound. An error stops the server.
	OnListen func() error
}

const (
	// heapBallast is allocated and never touched. With the small heap of this server, the garbage collector would otherwise take a
	// tenth of the time of a small download.
	heapBallast = 16 << 20
	// stopTime is how long running requests can delay the end. A request that outlasts it loses nothing that was acknowledged.
	stopTime = 10 * time.Second
	// maxHeaderBytes leaves room above the 8 KB that an object can store.
	maxHeaderBytes = 64 << 10
)

// ChooseSyncer returns the syncer for the option --no-sync, and logs a warning if it is set.
func ChooseSyncer(isOff bool, log *slog.Logger) durable.Syncer {
	if !isOff {
		return nil
	}
	log.Warn("syncing is off (--no-sync): a power failure can lose or empty acknowledged objects, so use this server only for scratch data")
	return durable.Off
}

// Maintain runs each [Job] of a server in the background. stop ends them, and then shuts down the backend, so that the next
// server can open the directory.
func Maintain(files Backend, uploadExpiry time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var jobs sync.WaitGroup
	for _, job := range append(files.Jobs(), newUploadJob(files, uploadExpiry), newSweepJob(files)) {
		jobs.Go(func() { job.repeat(ctx) })
	}
	return func() {
		cancel()
		jobs.Wait()
		files.Shutdown()
	}
}

// Serve serves files to signed HTTP requests until ctx is done.
func Serve(ctx context.Context, files Backend, config Config) error {
	defer runtime.KeepAlive(make([]byte, heapBallast))
	defer Maintain(files, config.UploadExpiry)()
	if config.AccessKey == "" || config.Secret == "" {
		return errors.New("the server needs an access key and a secret")
	}
	listener, err := listen(config.Address, config.SocketMode)
	if err != nil {
		return err
	}
	defer listener.Close()
	if config.OnListen != nil {
		if err := config.OnListen(); err != nil {
			return err
		}
	}
	server := &http.Server{Handler: &httpHandler{Handler: NewHandler(files, config)}, ConnContext: transfer.ConnContext, MaxHeaderBytes: maxHeaderBytes}
	defer server.Close()
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	_ = server.Shutdown(ctx)
	return nil
}
