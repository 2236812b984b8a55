package gateway

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// UseSharedFiles sets the S3 server to `doorward-s3 --shared` at a unix socket. It accesses files with each caller's POSIX IDs.
func (c *Config) UseSharedFiles(socket string) *http.Transport {
	transport := NewTransport()
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, "unix", socket) }
	c.Backend, c.Transport, c.sharedFiles = &url.URL{Scheme: "http", Host: iam.SharedFilesBackend}, transport, true
	c.Type = compat.SharedFiles
	return transport
}

// checkPOSIX rejects a caller whose IDs the file server would apply although they are not approved.
func (x *exchange) checkPOSIX() error {
	d := &x.decision
	if !x.backend.config.sharedFiles || d.POSIX == nil || d.POSIXApproved {
		return nil
	}
	return newS3Error(iam.AccessDenied, http.StatusForbidden, fmt.Sprintf("Your POSIX IDs %s are not approved for the file server. An administrator with the permission "+
		"doorward:SetUserPOSIX must set them again, with `doorward user update`. The store and the sidecar must be as new as the gateway.", d.POSIX.Text()))
}

// setOwner adds the caller's approved IDs to a request for the file server.
func (x *exchange) setOwner(header http.Header) {
	if d := &x.decision; x.backend.config.sharedFiles && d.POSIX != nil && d.POSIXApproved {
		header[fileprotocol.OwnerHeader] = []string{d.POSIX.Text()}
	}
}

// fileSystemDenial returns why the file system has denied a request, or "" if the response is no such denial.
func (s *backendServer) fileSystemDenial(response http.Header) string {
	if !s.config.sharedFiles || len(response[fileprotocol.DeniedHeader]) == 0 {
		return ""
	}
	return "the file system denies access to uid " + response[fileprotocol.DeniedHeader][0]
}

// checkFileAccess returns the client's error if the file system has denied a request that the gateway sent for the caller.
func (x *exchange) checkFileAccess(response http.Header) error {
	reason := x.backend.fileSystemDenial(response)
	if reason == "" {
		return nil
	}
	x.backendHeader = response
	return newS3Error(iam.AccessDenied, http.StatusForbidden, "The object cannot be read: "+reason+". Check the owners and modes of the file and its folders.")
}

// undercounts holds the buckets whose latest measurement omitted files.
type undercounts struct {
	mu      sync.Mutex
	buckets map[string]undercount
}

type undercount struct{ finished, running bool }

// observe records a page of a measurement. It reports whether the bucket has newly turned out to be incomplete.
func (u *undercounts) observe(bucket string, query url.Values, response http.Header) (isNew bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	b := u.buckets[bucket]
	if query.Has("list-type") {
		b.running = b.running && query.Has("continuation-token") || response[fileprotocol.IncompleteHeader] != nil
	} else { // the listing of uploads follows the last page of objects
		isNew, b.finished = b.running && !b.finished, b.running
	}
	delete(u.buckets, bucket)
	if b != (undercount{}) {
		if u.buckets == nil {
			u.buckets = map[string]undercount{}
		}
		u.buckets[bucket] = b
	}
	return isNew
}

// retain forgets the buckets that no longer exist.
func (u *undercounts) retain(names []string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.buckets, func(name string, _ undercount) bool { return !slices.Contains(names, name) })
}

const maxNamedUndercounts = 5

func (u *undercounts) warning() string {
	u.mu.Lock()
	defer u.mu.Unlock()
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(u.buckets)), func(name string) bool { return !u.buckets[name].finished })
	if more := len(names) - maxNamedUndercounts; more > 0 {
		names = append(names[:maxNamedUndercounts], "and "+strconv.Itoa(more)+" more")
	}
	if len(names) == 0 {
		return ""
	}
	return "storage usage and quotas are incomplete, because the file server cannot list all files of these buckets: " + strings.Join(names, ", ")
}
