package gateway

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/health"
)

// With healthHeader, doorward-s3 responds to ListBuckets with its health conditions. A client cannot supply the header.
const (
	healthHeader   = "X-Amz-Doorward-Health"
	findingsHeader = "X-Doorward-Findings" // a query string: "checked", and CODE=CAUSE for each finding
)

const (
	findingsInterval = 10 * time.Second
	// findingsTimeout exceeds the time that the file server waits for a hung mount.
	findingsTimeout = 30 * time.Second
	// silentInterval applies to a server that reports no conditions: an earlier release, or stock versitygw.
	silentInterval = time.Hour
)

var fileServerConditions = map[string]*health.Condition{
	health.DirectoryUnavailable.Code: health.DirectoryUnavailable,
	health.DirectoriesUnserved.Code:  health.DirectoriesUnserved,
	health.FileAccessStalled.Code:    health.FileAccessStalled,
	health.PartsNotRemoved.Code:      health.PartsNotRemoved,
	health.StateOnOtherMount.Code:    health.StateOnOtherMount,
	health.BinaryReplaced.Code:       health.BinaryReplaced,
}

// watchFileServer polls the health conditions of doorward-s3 until ctx is done. Its private mode is detected as versitygw.
func (s *backendServer) watchFileServer(ctx context.Context) {
	for wait := time.Second; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = findingsInterval
		d := s.detected.Load()
		if d != nil && (d.Product == compat.SharedFiles || d.Product == compat.Versitygw) && s.pollFindings(ctx) {
			wait = silentInterval
		}
	}
}

// pollFindings retains the previous findings after an error, which the health check of the server reports.
func (s *backendServer) pollFindings(ctx context.Context) (isSilent bool) {
	ctx, cancel := context.WithTimeout(ctx, findingsTimeout)
	defer cancel()
	header := http.Header{contentSum: {sigv4.UnsignedPayload}, healthHeader: {"true"}}
	response, err := s.readResponse(s.newBackendRequest(ctx, http.MethodGet, "", "", header, "max-buckets=1"), nil)
	if err != nil {
		return false
	}
	s.reported.Store(new(parseFindings(response.Get(findingsHeader))))
	return response.Get(findingsHeader) == "" && !s.config.sharedFiles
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

func (s *backendServer) findReported() []health.Finding {
	if findings := s.reported.Load(); findings != nil {
		return *findings
	}
	return nil
}
