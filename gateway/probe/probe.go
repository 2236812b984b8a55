// Package probe measures what an S3 server does, in one scratch bucket.
//
// A finding is an observed effect, never a status code alone. Every request that writes names the scratch bucket, no key leaves
// it, and nothing is locked, published or sent to another bucket. A subresource is written only after the server has recognized
// it in a read, and deleted only after the write was read back, because a server that ignores it executes another operation.
package probe

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/gateway/compat"
)

// Server is the S3 server to measure.
type Server struct {
	Product compat.Product
	Release int
	Region  string
	// NewRequest returns a request, and Send signs it with the payload hash in its header and sends it.
	NewRequest func(ctx context.Context, method, bucket, key string, header http.Header, query string) *http.Request
	Send       func(*http.Request) (*http.Response, error)
	// Created, if set, is called with the name of the scratch bucket before it is created.
	Created func(bucket string)
}

// ErrBucketRemains is the error that accompanies a valid report if the scratch bucket could not be deleted.
var ErrBucketRemains = errors.New("the scratch bucket remains")

// cleanupTimeout limits the removal of the scratch bucket, which also follows an interrupt.
const cleanupTimeout = 2 * time.Minute

// run is one probe.
type run struct {
	Server
	ctx     context.Context
	bucket  string
	keys    []string // all that were written
	uploads []request
}

// Run creates a scratch bucket, runs all tests in it, and removes it.
func Run(ctx context.Context, server Server) (*Report, error) {
	r := &run{Server: server, ctx: ctx, bucket: "doorward-probe-" + strings.ToLower(rand.Text()[:20])}
	if err := r.checkBucketAbsent(); err != nil {
		return nil, err
	}
	report := &Report{Product: server.Product, Release: server.Release, Time: time.Now().UTC().Truncate(time.Second), Findings: map[string]Finding{}}
	err := r.createBucket()
	if err == nil {
		r.runTests(report)
		err = ctx.Err()
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	var remains error
	r.ctx = cleanup
	if !r.removeBucket() {
		remains = fmt.Errorf("%w: delete %s at the S3 server", ErrBucketRemains, r.bucket)
	}
	if err != nil {
		return nil, errors.Join(err, remains)
	}
	return report, remains
}

func (r *run) runTests(report *Report) {
	for _, t := range tests {
		if t.after != "" && report.Findings[t.after] != Yes {
			continue
		}
		found, err := t.run(r)
		report.Findings[t.name] = found
		if err != nil {
			report.Findings[t.name] = Unclear
			report.Errors = append(report.Errors, t.name+": "+err.Error())
		}
	}
}

// checkBucketAbsent makes sure that the URL is the root of a server, so that the bucket's name is not taken for a key.
func (r *run) checkBucketAbsent() error {
	list, err := succeeded(r.send("", request{method: http.MethodGet}))
	if err != nil {
		return fmt.Errorf("list the buckets, which the key must be allowed to do: %w", err)
	}
	if !bytes.Contains(list.body, []byte("<ListAllMyBucketsResult")) {
		return errors.New("the response to ListBuckets is not a list of buckets: set backend to the root of an S3 server")
	}
	if !r.isBucketAbsent() {
		return errors.New("the S3 server does not report a bucket with a random name as absent, so a probe would not be safe")
	}
	return nil
}

func (r *run) isBucketAbsent() bool {
	got, err := r.call(request{method: http.MethodHead})
	return err == nil && got.status == http.StatusNotFound
}

func (r *run) createBucket() error {
	create := request{method: http.MethodPut}
	if r.Region != "us-east-1" {
		create.body = `<CreateBucketConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><LocationConstraint>` + r.Region + `</LocationConstraint></CreateBucketConfiguration>`
	}
	if r.Created != nil {
		r.Created(r.bucket)
	}
	if _, err := succeeded(r.call(create)); err != nil {
		return fmt.Errorf("create the scratch bucket, which the key must be allowed to do: %w", err)
	}
	if _, err := succeeded(r.put(sourceKey, nil)); err != nil {
		return fmt.Errorf("upload an object: %w", err)
	}
	return nil
}

// removeBucket deletes what the probe wrote, and reports whether the bucket is gone. Single failures show in that result.
func (r *run) removeBucket() bool {
	if r.isBucketAbsent() {
		return true
	}
	remove := func(key string, query url.Values) bool {
		_, err := succeeded(r.call(request{method: http.MethodDelete, key: key, query: query}))
		return err == nil
	}
	for _, upload := range r.uploads {
		remove(upload.key, upload.query)
	}
	versions, _ := r.listVersions("")
	for _, v := range versions {
		remove(v.Key, url.Values{"versionId": {v.VersionID}})
	}
	if !remove("", nil) { // the server has no versions, or its listing hides keys
		var null url.Values
		if len(versions) > 0 {
			null = url.Values{"versionId": {"null"}}
		}
		for _, key := range slices.Backward(slices.Compact(slices.Sorted(slices.Values(r.keys)))) {
			remove(key, null)
		}
		remove("", nil)
	}
	return r.isBucketAbsent()
}
