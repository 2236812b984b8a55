package confine

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// adminAPIPaths maps each first path segment under which an S3 server may serve its admin API, instead of a bucket,
// to read-only paths of that API. A server that treats the segment as a bucket name responds to the first path
// with NoSuchBucket or NoSuchKey.
var adminAPIPaths = map[string][]string{
	"admin":  {"metadata/user", "user", "bucket", "usage"}, // Ceph
	"minio":  {"admin/v3/info", "admin/v3/list-users"},     // MinIO and RustFS
	"rustfs": {"admin/v3/info", "admin/v3/list-users"},

	"iceberg":  {catalogVersion + "/config"}, // the table catalog of RustFS
	"_iceberg": {catalogVersion + "/config"},
}

// catalogVersion is the second path segment of an Iceberg catalog. Other keys of a bucket with a catalog's name are objects.
const catalogVersion = "v1"

func isCatalog(name string) bool { return strings.HasSuffix(name, "iceberg") }

// bucketRecheck is how long the result "this name is a bucket" is cached, since the server may be replaced by another.
// The result "this name is the admin API" is cached until the gateway restarts.
const bucketRecheck = time.Minute

// adminProbe caches the probe result for one name in [adminAPIPaths].
type adminProbe struct {
	mu           sync.Mutex
	isAdminAPI   bool      // the server has its admin API under this name
	bucketSeenAt time.Time // when a probe last found that the name is a bucket name
}

// AdminAPIs locates the admin API of one S3 server, to which the gateway's access key may have access.
type AdminAPIs struct {
	get    func(ctx context.Context, bucket, key string) (Response, error)
	log    *slog.Logger
	probes map[string]*adminProbe
}

// NewAdminAPIs returns the guard of a server. The function get sends a GET with the gateway's own key, and returns an error
// if the server rejects that key.
func NewAdminAPIs(get func(ctx context.Context, bucket, key string) (Response, error), log *slog.Logger) *AdminAPIs {
	a := &AdminAPIs{get: get, log: log, probes: make(map[string]*adminProbe, len(adminAPIPaths))}
	for name := range adminAPIPaths {
		a.probes[name] = new(adminProbe)
	}
	return a
}

// Check returns an error if the server has its admin API under name, or if the probe fails (fail closed).
func (a *AdminAPIs) Check(ctx context.Context, name, key string) error {
	if first, _, _ := strings.Cut(key, "/"); isCatalog(name) && first != catalogVersion {
		return nil
	}
	switch administers, err := a.isAdminAPI(ctx, name); {
	case err != nil:
		a.log.Warn("cannot locate the admin API of the S3 server", "path", "/"+name, "reason", err)
		return newError(iam.ServiceUnavailable, http.StatusServiceUnavailable,
			fmt.Sprintf("The gateway cannot determine whether /%s is a bucket or the admin API of the S3 server. Please try again.", name))
	case administers && isCatalog(name):
		return newError(iam.AccessDenied, http.StatusForbidden,
			fmt.Sprintf("/%s/%s is the table catalog of the S3 server, which the gateway blocks. Choose another key or bucket.", name, catalogVersion))
	case administers:
		return newError(iam.AccessDenied, http.StatusForbidden,
			fmt.Sprintf("/%s is not a bucket but the admin API of the S3 server, which the gateway blocks. Administrators must connect to the S3 server directly.", name))
	}
	return nil
}

// isAdminAPI reports whether the server has its admin API under name. It probes the server unless the result is cached.
func (a *AdminAPIs) isAdminAPI(ctx context.Context, name string) (bool, error) {
	p := a.probes[name]
	if p == nil {
		return false, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isAdminAPI || time.Since(p.bucketSeenAt) < bucketRecheck {
		return p.isAdminAPI, nil
	}
	response, err := a.get(ctx, name, adminAPIPaths[name][0])
	switch {
	case err != nil:
		return false, err
	case isTransient(response.Status):
		return false, fmt.Errorf("the S3 server returned %d %s", response.Status, response.Code())
	case isFromBucket(response):
		p.bucketSeenAt = time.Now()
		return false, nil
	}
	p.isAdminAPI = true
	return true, nil
}

func isTransient(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
}

// isFromBucket reports whether a response shows that the server has treated the path as a bucket and a key.
func isFromBucket(response Response) bool {
	code := response.Code()
	isMissing := response.Status == http.StatusNotFound && (code == ErrNoSuchBucket.Code || code == ErrNoSuchKey.Code)
	isObject := response.Status == http.StatusOK && response.Header["Etag"] != nil && response.Header["Last-Modified"] != nil
	return isMissing || isObject || code == s3.InvalidBucketName
}

// Inspect locates the admin API, and logs a warning if the gateway's key has access to it.
func (a *AdminAPIs) Inspect(ctx context.Context) {
	for name, paths := range adminAPIPaths {
		if isCatalog(name) { // a key for all buckets is meant to have access
			continue
		}
		if is, err := a.isAdminAPI(ctx, name); !is || err != nil {
			continue
		}
		for _, path := range paths {
			r, err := a.get(ctx, name, path)
			if err == nil && r.Status != http.StatusForbidden && r.Status != http.StatusUnauthorized && !isTransient(r.Status) {
				a.log.Warn("the gateway's access key has access to the admin API of the S3 server", "path", "/"+name+"/"+path)
				break
			}
		}
	}
}
