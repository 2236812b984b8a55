package files

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/iam"
)

// Site is the size of a service without clients.
type Site struct{ Buckets, Objects int }

const idlePrefix = "idle-"

// fill creates the buckets, with hard links to a few uploads.
func (site Site) fill(ctx context.Context, s *Server) error {
	for n := range 100 {
		if err := s.Send(ctx, 0, http.MethodPut, fmt.Sprint("/linked/", n), make([]byte, 100)); err != nil {
			return err
		}
	}
	for n := range site.Buckets {
		other := *s
		other.bucket = fmt.Sprint(idlePrefix, n)
		if err := other.Send(ctx, 0, http.MethodPut, "", nil); err != nil {
			return err
		}
		if err := s.LinkObjects("linked", filepath.Join("..", other.bucket, "data"), site.Objects); err != nil {
			return err
		}
	}
	return nil
}

// StartIdleMinIO runs MinIO with its scanner, which measures its buckets.
func (s *Stacks) StartIdleMinIO(ctx context.Context, program string, site Site) (*Server, error) {
	server, err := s.StartMinIO(ctx, program, "_MINIO_SCANNER=on")
	if err != nil {
		return nil, err
	}
	return server, site.fill(ctx, server)
}

// IdleSite is a store, a gateway and the built-in server.
type IdleSite struct {
	site    Site
	gateway *Server
	store   *stores.Store
	admin   *client.Client
}

// StartIdle starts the gateway last, so that its first scan finds all objects. A quota of zero means none.
func (s *Stacks) StartIdle(ctx context.Context, program, name string, site Site, quota uint64) (*IdleSite, error) {
	files, backend, err := s.startPrivate(ctx, program, name)
	if err != nil {
		return nil, err
	}
	if err := site.fill(ctx, files); err != nil {
		return nil, err
	}
	store, admin, err := s.startStore(ctx, program, name)
	if err != nil {
		return nil, err
	}
	for n := 0; n < site.Buckets && quota > 0; n++ {
		if _, err := client.Change(ctx, admin, v1.LimitBucket, portable.Limits{Storage: quota}, v1.BucketName.Is(fmt.Sprint(idlePrefix, n))); err != nil {
			return nil, err
		}
	}
	gateway, err := s.startGateway(ctx, program, name, store, files, backend)
	return &IdleSite{site, gateway, store, admin}, err
}

// ReadCPUTime returns the sum of the three processes.
func (s *IdleSite) ReadCPUTime() (time.Duration, error) {
	serving, err := s.gateway.ReadCPUTime()
	if err != nil {
		return 0, err
	}
	node, err := s.store.ReadCPUTime(0)
	return serving + node, err
}

// IsScannedSince reports whether the gateway has counted all objects of every bucket after a time.
func (s *IdleSite) IsScannedSince(ctx context.Context, since time.Time) (bool, error) {
	all, err := client.List(ctx, s.admin, v1.ListBuckets)
	scanned := 0
	for _, b := range all {
		if size := b.Stored; strings.HasPrefix(b.Name, idlePrefix) && size != nil && size.Objects == uint64(s.site.Objects) && size.Measured > iam.At(since).ISO() {
			scanned++
		}
	}
	return scanned == s.site.Buckets, err
}
