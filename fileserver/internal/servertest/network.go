package servertest

import (
	"errors"
	"io"
	"math/bits"
	"net/http"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/wait"
)

// Network is a network file system with two mounts, each with its own caches.
type Network struct {
	// Open opens a backend on each mount of a new directory. dir is its path for a shell.
	Open func(t *testing.T, disk durable.Syncer, log io.Writer) (hosts [2]fileserver.Backend, dir string)
	// EnterShell gives the calling goroutine access to all files of dir, until the test ends.
	EnterShell func(t *testing.T)
	UID, GID   int // of the caller
	IsNFS      bool
}

// Conformance runs the suite with requests that alternate between two servers.
func (n *Network) Conformance(t *testing.T) {
	runSuite(t, func(s *site, options fileserver.Config) {
		options.UploadExpiry *= 5 // on an emulated machine, an upload could otherwise expire while it is created
		hosts, dir := n.Open(s.t, s.intercept, s.log)
		s.network = n
		s.files = hosts[0]
		s.root = dir
		s.folder = filepath.Join(dir, "bucket")
		s.firstHost = serveWith(s.t, hosts[0], options).As(n.UID, n.GID)
		s.Client = Alternate(s.firstHost, serveWith(s.t, hosts[1], options))
		n.EnterShell(s.t)
	})
}

// Alternate returns a copy of a that sends half of its requests to the server of b.
func Alternate(a, b *Client) *Client {
	b.transport.isInjected = a.transport.isInjected
	return a.With(func(o *s3.Options) {
		o.HTTPClient = &balancer{hosts: [2]s3.HTTPClient{o.HTTPClient, b.Options().HTTPClient}}
	})
}

type balancer struct {
	hosts [2]s3.HTTPClient
	count atomic.Uint32
}

// Do follows a sequence without a period, so that each step of a loop reaches both servers.
func (b *balancer) Do(r *http.Request) (*http.Response, error) {
	return b.hosts[bits.OnesCount32(b.count.Add(1))%2].Do(r)
}

// The following methods are all exceptions that the suite makes for a network. docs/reference/shared-mode.md lists them.

func (s *site) isOnNFS() bool { return s.network != nil && s.network.IsNFS }

// useOneHost is for a listing whose later pages must not have newer files.
func (s *site) useOneHost() {
	if s.network != nil {
		s.Client = s.firstHost
	}
}

// retrySlowDowns is for requests whose file or folder another host removes meanwhile.
func (s *site) retrySlowDowns() {
	if s.network == nil {
		return
	}
	s.Client = s.With(func(o *s3.Options) {
		o.RetryMaxAttempts = 20
		o.Retryer = retry.NewStandard(func(o *retry.StandardOptions) {
			o.Retryables = []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: map[string]struct{}{"SlowDown": {}}}}
			o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 0, nil })
			o.RateLimiter = ratelimit.None
		})
	})
}

// isCutOff reports whether a download has ended early on NFS, as it does if another host replaces its file.
func (s *site) isCutOff(err error) bool {
	return s.isOnNFS() && (errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF))
}

// wantEnded checks the result of a part whose upload has ended meanwhile. NFS fails a write to a file that another host has
// removed.
func (s *site) wantEnded(err error) {
	s.t.Helper()
	if !s.isOnNFS() || Code(err) != "SlowDown" {
		s.WantCode(err, "NoSuchUpload")
	}
}

// awaitRemovals runs the expiry until it has removed the folders that NFS has kept for open parts.
func (s *site) awaitRemovals() {
	if s.isOnNFS() {
		wait.Until(s.t, "the parts are removed", func() bool {
			s.files.ExpireUploads(s.t.Context(), time.Time{})
			return len(s.files.Findings()[fileprotocol.PartsNotRemoved]) == 0
		})
	}
}

// wantEmptied allows empty folders after concurrent deletions on a network.
func (s *site) wantEmptied() {
	s.t.Helper()
	s.wantListing("", "")
	if s.network == nil {
		s.wantListing("/", "")
	}
}
