package gateway

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/iam"
)

// This file has the requests that concern all S3 servers of a store with named servers.

// otherServerTimeout is how long such a request waits for a server that it can do without.
const otherServerTimeout = 2 * time.Second

// findTimeout is how long a server has to report whether it has a bucket.
const findTimeout = 8 * time.Second

// listEach returns the buckets of each server. For a server that does not respond, it returns the last list, or an error if there is none.
func (r *router) listEach(ctx context.Context) (lists [][]listedBucket, failures []error) {
	lists, failures = make([][]listedBucket, len(r.all)), make([]error, len(r.all))
	var listing sync.WaitGroup
	for n, s := range r.all {
		listing.Go(func() {
			last, timeout := s.inventory.last(), detectionTimeout
			if last != nil || s.unreachable.get() != nil {
				timeout = otherServerTimeout
			}
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			if lists[n], failures[n] = s.allBuckets(ctx); failures[n] != nil && last != nil {
				lists[n], failures[n] = last, nil
			}
		})
	}
	listing.Wait()
	return lists, failures
}

// listRecorded returns the buckets of the caller's account that the store records at x.backend.
func (x *exchange) listRecorded() ([]listedBucket, error) {
	if x.gateway.config.Store == nil {
		return nil, errors.New("the gateway has no setting store")
	}
	if err := x.fetchWitness(); err != nil {
		return nil, err
	}
	response, err := x.sendToStore("")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the store returned %s", response.Status)
	}
	var list buckets
	err = s3list.Decode(io.LimitReader(response.Body, maxListed), &list)
	for n := range list.Buckets {
		list.Buckets[n].CreationDate = "1970-01-01T00:00:00.000Z" // unknown, but clients require one
	}
	return list.Buckets, err
}

// listAtAllBackends returns the caller's buckets, each from the server that its record names.
func (x *exchange) listAtAllBackends(query url.Values) (list buckets, err error) {
	list.XMLName.Local, list.Prefix = "ListAllMyBucketsResult", query.Get("prefix")
	if region := query.Get("bucket-region"); region != "" && region != x.gateway.config.Region {
		return list, nil
	}
	lists, failures := x.gateway.listEach(x.in.Context())
	for n, s := range x.gateway.all {
		x.backend = s
		if failures[n] != nil {
			lists[n], err = x.listRecorded()
		}
		if err != nil {
			x.gateway.config.Logger.Warn("cannot list the buckets of every S3 server", "reason", errors.Join(failures[n], err))
			return list, newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "One of the S3 servers did not list its buckets. Please try again.")
		}
		visible, err := x.filterVisible(slices.DeleteFunc(slices.Clone(lists[n]), func(b listedBucket) bool { return !strings.HasPrefix(b.Name, list.Prefix) }))
		if err != nil {
			return list, err
		}
		list.Buckets = append(list.Buckets, visible...)
	}
	for n := range list.Buckets {
		list.Buckets[n].BucketRegion = x.gateway.config.Region
	}
	slices.SortFunc(list.Buckets, func(a, b listedBucket) int { return cmp.Compare(a.Name, b.Name) })
	list.Buckets = slices.CompactFunc(list.Buckets, func(a, b listedBucket) bool { return a.Name == b.Name }) // during a switch
	return list, nil
}

// hasBucket reports whether the server has a bucket. If HEAD has no clear result, as for a name of another account at Amazon S3,
// the list of buckets decides.
func (s *backendServer) hasBucket(ctx context.Context, bucket string) (bool, error) {
	_, err := s.read(ctx, http.MethodHead, bucket, "", nil, nil)
	if err == nil {
		return true, nil
	}
	all, err := s.allBuckets(ctx) // also after 404, which may come from a proxy
	return slices.ContainsFunc(all, func(b listedBucket) bool { return b.Name == bucket }), err
}

// checkNameUnused rejects the creation of a bucket without a record unless every server reports that it has no bucket of that name.
func (x *exchange) checkNameUnused() error {
	if p := &x.decision.Placement; !p.IsNamed || p.Backend != "" {
		return nil
	}
	copies := x.gateway.findCopies(x.in.Context(), x.decision.Bucket)
	if slices.ContainsFunc(copies, func(c v1.BucketCopy) bool { return c.Exists }) {
		return errNameInUse
	}
	if slices.ContainsFunc(copies, func(c v1.BucketCopy) bool { return c.Error != "" }) {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "One of the S3 servers did not report whether the bucket name is in use. Please try again.")
	}
	return nil
}

// findCopies reports for each server whether it has a bucket.
func (r *router) findCopies(ctx context.Context, bucket string) []v1.BucketCopy {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	copies := make([]v1.BucketCopy, len(r.all))
	var querying sync.WaitGroup
	for n, s := range r.all {
		querying.Go(func() {
			exists, err := s.hasBucket(ctx, bucket)
			copies[n] = v1.BucketCopy{Backend: s.config.Name, Exists: exists}
			if err != nil {
				copies[n].Error = err.Error()
			}
		})
	}
	querying.Wait()
	return copies
}

var errNameInUse = newS3Error("BucketAlreadyExists", http.StatusConflict,
	"The requested bucket name is not available, because an S3 server has a bucket of that name. The operator can assign that bucket, or delete it.")

// translateRegion replaces the clients' region in the document of a CreateBucket request by the server's.
func (x *exchange) translateRegion() error {
	region := x.backend.config.Region
	claim, err := streaming.Parse(&x.signedRequest, iam.At(x.began))
	isSignedForOther := err == nil && claim.Scope().Region != region // as the settings regions and any_region allow
	if region == x.gateway.config.Region && !isSignedForOther {
		return nil
	}
	var c struct {
		XMLName  xml.Name `xml:"CreateBucketConfiguration"`
		Location string   `xml:"LocationConstraint,omitempty"`
		Tags     *struct {
			Inner []byte `xml:",innerxml"`
		}
	}
	if len(bytes.TrimSpace(x.document)) > 0 && s3.DecodeXML(x.document, &c) != nil {
		return newS3Error("MalformedXML", http.StatusBadRequest, "The document is not well-formed.")
	}
	c.Location = region
	if region == "us-east-1" { // which S3 rejects by name
		c.Location = ""
	}
	x.document, x.rewritten = []byte{}, true
	if c.Location == "" && c.Tags == nil {
		return nil
	}
	document, err := xml.Marshal(c)
	x.document = document
	return err
}
