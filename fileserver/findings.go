package fileserver

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3response"
)

// The gateway polls for findings with a signed ListBuckets request. It never forwards healthHeader from a client.
const (
	healthHeader   = "X-Amz-Doorward-Health"
	findingsHeader = "X-Doorward-Findings" // a query string: "checked", and CODE=CAUSE for each finding
	spaceHeader    = "X-Doorward-Space"    // a query string: "free" and "used", in bytes
)

// lengthHeader is in each response to ListBuckets. It declares that this server, unlike versitygw, rejects a truncated upload.
const lengthHeader = "X-Doorward-Verifies-Length"

// twinsHeader is in each such response too. It declares that this server never takes the key a for a/, or the reverse.
const twinsHeader = "X-Doorward-Distinguishes-Folders"

// The codes of the health conditions that the file server detects. The gateway declares them.
const (
	DirectoryUnavailable = "directory_unavailable"
	DirectoriesUnserved  = "directories_unserved"
	DiskFailing          = "disk_failing"
	DiskFull             = "disk_full"
	DiskSpaceLow         = "disk_space_low"
	FileAccessStalled    = "file_access_stalled"
	FilesDamaged         = "files_damaged"
	GroupLookupFailed    = "group_lookup_failed"
	PartsNotRemoved      = "parts_not_removed"
	StateOnOtherMount    = "state_on_other_mount"
)

// Findings has the causes of each health condition that holds, by its code.
type Findings map[string][]string

// Space has the used and the available bytes of a disk, as df reports them.
type Space struct{ Used, Free int64 }

// maxCauses is the number of causes that the gateway receives for a condition.
const maxCauses = 3

func (f Findings) encode() string {
	query := url.Values{"checked": {""}}
	for code, causes := range f {
		if len(causes) > maxCauses {
			causes = append(causes[:maxCauses:maxCauses], fmt.Sprintf("and %d more", len(causes)-maxCauses))
		}
		if len(causes) > 0 {
			query.Set(code, strings.Join(causes, "; "))
		}
	}
	return query.Encode()
}

// ListBuckets responds to the gateway's poll with findings and no buckets, because reading those could hang.
func (b s3Responses) ListBuckets(ctx context.Context, in s3response.ListBucketsInput) (s3response.ListAllMyBucketsResult, error) {
	request := ctx.(*fasthttp.RequestCtx)
	request.Response.Header.Set(lengthHeader, "true")
	request.Response.Header.Set(twinsHeader, "true")
	if len(request.Request.Header.Peek(healthHeader)) == 0 {
		return b.Backend.ListBuckets(ctx, in)
	}
	request.Response.Header.Set(findingsHeader, b.Findings().encode())
	if space := b.Space(); space != nil {
		request.Response.Header.Set(spaceHeader, fmt.Sprintf("free=%d&used=%d", space.Free, space.Used))
	}
	return s3response.ListAllMyBucketsResult{}, nil
}

// FailedRemovals holds the causes of [PartsNotRemoved], by the names of the files that remain. The zero value is empty.
type FailedRemovals struct {
	mu     sync.Mutex
	causes map[string]string
}

// Record stores the result of a removal. It reports whether that is a new failure.
func (f *FailedRemovals) Record(name string, err error) (isNew bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.causes, name)
		return false
	}
	if f.causes == nil {
		f.causes = map[string]string{}
	}
	isNew = f.causes[name] != err.Error()
	f.causes[name] = err.Error()
	return isNew
}

// Names returns the names whose last removal has failed.
func (f *FailedRemovals) Names() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.causes))
}

// Causes returns the errors in a stable order.
func (f *FailedRemovals) Causes() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Values(f.causes))
}
