package gateway

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/health"
)

// With healthHeader, doorward-s3 responds to ListBuckets with its health conditions. A client cannot supply the header.
const (
	healthHeader   = "X-Amz-Doorward-Health"
	findingsHeader = "X-Doorward-Findings" // a query string: "checked", and CODE=CAUSE for each finding
	spaceHeader    = "X-Doorward-Space"    // a query string: free=BYTES&used=BYTES
)

// lengthHeader is in the response of doorward-s3 to ListBuckets, and identifies it.
const lengthHeader = "X-Doorward-Verifies-Length"

const (
	findingsInterval = 10 * time.Second
	// findingsTimeout exceeds the time that the file server waits for a hung mount.
	findingsTimeout = 30 * time.Second
	// silentInterval applies to a server that reports no conditions, such as stock versitygw.
	silentInterval = time.Hour
)

// fileServerConditions has the conditions by the codes that the file server sends.
var fileServerConditions = map[string]*health.Condition{
	health.DirectoryUnavailable.Code: health.DirectoryUnavailable,
	health.DirectoriesUnserved.Code:  health.DirectoriesUnserved,
	health.ExpiryFailing.Code:        health.ExpiryFailing,
	health.ExpiryPaused.Code:         health.ExpiryPaused,
	health.VersionsMissing.Code:      health.VersionsMissing,
	health.FileAccessStalled.Code:    health.FileAccessStalled,
	health.FilesDamaged.Code:         health.FilesDamaged,
	health.GroupLookupFailed.Code:    health.GroupLookupFailed,
	health.PartsNotRemoved.Code:      health.PartsNotRemoved,
	health.StateOnOtherMount.Code:    health.StateOnOtherMount,
	health.BinaryReplaced.Code:       health.BinaryReplaced,
	health.LogBlocked.Code:           health.LogBlocked,

	"disk_space_low": health.ObjectDiskLow,
	"disk_full":      health.ObjectDiskFull,
	"disk_failing":   health.ObjectDiskFailing,
}

// fileServerReport is the result of a poll.
type fileServerReport struct {
	findings  []health.Finding
	isBuiltIn bool
	space     diskSpace
}

// diskSpace is in bytes. The zero value means that it is unknown.
type diskSpace struct{ used, free uint64 }

// watchFileServer polls the health conditions of doorward-s3 until ctx is done.
func (s *backendServer) watchFileServer(ctx context.Context) {
	for wait := time.Second; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = findingsInterval
		if !s.mayBeFileServer() {
			s.reported.Store(nil)
		} else if s.pollFindings(ctx) {
			wait = silentInterval
		}
	}
}

// mayBeFileServer includes a server that is not detected yet, because the detection lists buckets, which hangs with the disk.
// The built-in server counts as versitygw until it is detected, if backend_type says so.
func (s *backendServer) mayBeFileServer() bool {
	product := s.config.Type
	if d := s.detected.Load(); d != nil {
		product = d.Product
	} else if product == "" {
		return true
	}
	return product.IsFileServer() || product == compat.Versitygw
}

// pollFindings retains the previous findings after an error, which the health check of the server reports.
func (s *backendServer) pollFindings(ctx context.Context) (isSilent bool) {
	ctx, cancel := context.WithTimeout(ctx, findingsTimeout)
	defer cancel()
	header := http.Header{contentSum: {sigv4.UnsignedPayload}, healthHeader: {"true"}}
	response, err := s.readResponse(s.newBackendRequest(ctx, http.MethodGet, "", "", header, "max-buckets=1"), nil)
	if err != nil {
		previous := s.lastReport()
		previous.space = diskSpace{}
		s.reported.Store(&previous)
		return false
	}
	findings := response.Get(findingsHeader)
	s.reported.Store(&fileServerReport{
		findings:  parseFindings(findings),
		isBuiltIn: findings != "" && !s.config.sharedFiles,
		space:     parseSpace(response.Get(spaceHeader)),
	})
	return findings == "" && !s.config.sharedFiles
}

func parseSpace(report string) diskSpace {
	values, _ := url.ParseQuery(report) // it has the valid pairs
	used, usedErr := strconv.ParseUint(values.Get("used"), 10, 63)
	free, freeErr := strconv.ParseUint(values.Get("free"), 10, 63)
	if usedErr != nil || freeErr != nil {
		return diskSpace{}
	}
	return diskSpace{used, free}
}

// parseFindings returns a condition of a later release as unrecognized.
func parseFindings(report string) (findings []health.Finding) {
	causes, _ := url.ParseQuery(report) // it has the valid pairs
	for _, code := range slices.Sorted(maps.Keys(causes)) {
		condition := fileServerConditions[code]
		if condition == nil {
			condition = health.Unrecognized
		}
		findings = append(findings, condition.When(causes.Get(code))...)
	}
	return findings
}

func (s *backendServer) lastReport() fileServerReport {
	if report := s.reported.Load(); report != nil {
		return *report
	}
	return fileServerReport{}
}
