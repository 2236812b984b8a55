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
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/health"
)

const (
	findingsInterval = 10 * time.Second
	// findingsTimeout exceeds the time that the file server waits for a hung mount.
	findingsTimeout = 30 * time.Second
	// silentInterval applies to a server that reports no conditions, such as stock versitygw.
	silentInterval = time.Hour
)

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
	header := http.Header{contentSum: {sigv4.UnsignedPayload}, fileprotocol.HealthHeader: {"true"}}
	response, err := s.readResponse(s.newBackendRequest(ctx, http.MethodGet, "", "", header, "max-buckets=1"), nil)
	if err != nil {
		previous := s.lastReport()
		previous.space = diskSpace{}
		s.reported.Store(&previous)
		return false
	}
	findings := response.Get(fileprotocol.FindingsHeader)
	s.reported.Store(&fileServerReport{
		findings:  parseFindings(findings),
		isBuiltIn: findings != "" && !s.config.sharedFiles,
		space:     parseSpace(response.Get(fileprotocol.SpaceHeader)),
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
		findings = append(findings, fileprotocol.FindCondition(code).When(causes.Get(code))...)
	}
	return findings
}

func (s *backendServer) lastReport() fileServerReport {
	if report := s.reported.Load(); report != nil {
		return *report
	}
	return fileServerReport{}
}
