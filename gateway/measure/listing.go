package measure

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"

	"github.com/doorward/doorward/gateway/s3list"
)

// Server is an S3 server, with credentials that can read every bucket. It must be safe for concurrent use.
type Server interface {
	// Buckets returns the names of all buckets.
	Buckets(context.Context) ([]string, error)
	// Size returns the usage of a bucket, including incomplete uploads, or nil if the server does not track it.
	Size(ctx context.Context, bucket string) (*Size, error)
	// HasVersions reports whether the bucket has ever had versioning.
	HasVersions(ctx context.Context, bucket string) (bool, error)
	// Get sends a GET request and decodes the XML response into into. It returns [ErrNotFound] for the status 404.
	Get(ctx context.Context, bucket, key string, query url.Values, into any) error
}

// ErrNotFound is the error of [Server.Get] for a bucket or upload that does not exist.
var ErrNotFound = errors.New("the S3 server returned 404 Not Found")

// ErrUnreadable is the error of [Server.Get] for a bucket whose size will stay unknown until an operator acts.
var ErrUnreadable = errors.New("the file server cannot read the top folder: give it an owner, a group or an ACL entry that is not root's")

// Size is an amount of storage.
type Size struct{ Bytes, Objects uint64 }

type stage uint8

const (
	notStarted stage = iota
	listingObjects
	listingVersions
	listingUploads
	listingParts
	complete
)

// listing is the progress of one measurement. A failed request leaves it unchanged, so the retry continues at the same marker.
type listing struct {
	bucket string
	stage  stage
	size   Size

	token                   string         // of the next page of objects
	versions                s3list.Page    // has the markers of the next page of versions
	keyMarker, uploadMarker string         // of the next page of uploads; empty after the last page
	uploads                 []s3list.Entry // whose parts have not been counted
	partMarker              uint64         // of the next page of uploads[0]
}

// readNext reads one page.
func (l *listing) readNext(ctx context.Context, s Server) error {
	switch l.stage {
	case notStarted:
		return l.start(ctx, s)
	case listingVersions:
		return l.readVersions(ctx, s)
	case listingObjects:
		return l.readObjects(ctx, s)
	case listingUploads:
		return l.readUploads(ctx, s)
	case listingParts:
		return l.readParts(ctx, s)
	}
	return nil
}

func (l *listing) start(ctx context.Context, s Server) error {
	size, err := s.Size(ctx, l.bucket)
	if err != nil {
		return err
	}
	if size != nil {
		l.size, l.stage = *size, complete
		return nil
	}
	hasVersions, err := s.HasVersions(ctx, l.bucket)
	if err != nil {
		return fmt.Errorf("read the versioning status: %w", err)
	}
	if hasVersions {
		return l.readVersions(ctx, s)
	}
	return l.readObjects(ctx, s)
}

// readVersions counts the bytes of all versions, and the current ones as objects.
func (l *listing) readVersions(ctx context.Context, s Server) error {
	query := url.Values{"versions": {""}, "max-keys": {"1000"}, "encoding-type": {"url"}}
	l.versions.AddVersionMarkers(query)
	var page s3list.Page
	if err := s.Get(ctx, l.bucket, "", query, &page); err != nil {
		return fmt.Errorf("list versions: %w", err)
	}
	if err := page.CheckVersionMarkers(&l.versions); err != nil {
		return fmt.Errorf("list versions: %w", err)
	}
	for _, v := range page.Version {
		l.size.Bytes += v.Size
		if v.IsLatest {
			l.size.Objects++
		}
	}
	l.stage, l.versions = listingVersions, s3list.Page{NextKeyMarker: page.NextKeyMarker, NextVersionID: page.NextVersionID}
	if !page.IsTruncated {
		l.stage = listingUploads
	}
	return nil
}

func (l *listing) readObjects(ctx context.Context, s Server) error {
	query := url.Values{"list-type": {"2"}, "max-keys": {"1000"}, "encoding-type": {"url"}}
	if l.token != "" {
		query.Set("continuation-token", l.token)
	}
	var page s3list.Page
	if err := s.Get(ctx, l.bucket, "", query, &page); err != nil {
		return fmt.Errorf("list objects: %w", err)
	}
	next, err := page.NextToken(l.token)
	if err != nil {
		return fmt.Errorf("list objects: %w", err)
	}
	for _, o := range page.Contents {
		l.size.Bytes += o.Size
		l.size.Objects++
	}
	l.stage = listingObjects
	if !page.IsTruncated {
		l.stage = listingUploads
	}
	l.token = next
	return nil
}

func (l *listing) readUploads(ctx context.Context, s Server) error {
	query := url.Values{"uploads": {""}, "max-uploads": {"1000"}, "encoding-type": {"url"}}
	if l.keyMarker != "" {
		query.Set("key-marker", l.keyMarker)
		query.Set("upload-id-marker", l.uploadMarker)
	}
	var page s3list.Page
	if err := s.Get(ctx, l.bucket, "", query, &page); err != nil && !errors.Is(err, ErrNotFound) { // gofakes3 returns 404 for no uploads
		return fmt.Errorf("list multipart uploads: %w", err)
	}
	next := s3list.Entry{Key: page.NextKeyMarker, UploadID: page.NextUploadID}
	if next.Key == "" && len(page.Upload) > 0 {
		next = page.Upload[len(page.Upload)-1]
	}
	if !page.IsTruncated {
		next = s3list.Entry{}
	} else if next.Key == "" || next.Key == l.keyMarker && next.UploadID == l.uploadMarker {
		return errors.New("list multipart uploads: the S3 server truncated the listing without a new marker")
	}
	l.keyMarker, l.uploadMarker = next.Key, next.UploadID
	l.continueWith(page.Upload)
	return nil
}

// readParts ignores only an upload that was completed or aborted since it was listed. Ignoring other errors would underreport
// usage, and so free quota that is in use.
func (l *listing) readParts(ctx context.Context, s Server) error {
	query := url.Values{"uploadId": {l.uploads[0].UploadID}, "max-parts": {"1000"}}
	if l.partMarker > 0 {
		query.Set("part-number-marker", strconv.FormatUint(l.partMarker, 10))
	}
	var page s3list.Page
	if err := s.Get(ctx, l.bucket, l.uploads[0].Key, query, &page); err != nil && !errors.Is(err, ErrNotFound) {
		return fmt.Errorf("list the parts of upload %s: %w", l.uploads[0].UploadID, err)
	}
	last, bytes := l.partMarker, uint64(0)
	for _, p := range page.Part {
		bytes += p.Size
		last = max(last, p.PartNumber)
	}
	if page.IsTruncated && last == l.partMarker {
		return fmt.Errorf("list the parts of upload %s: the S3 server truncated the listing without a new part", l.uploads[0].UploadID)
	}
	l.size.Bytes += bytes
	if page.IsTruncated {
		l.partMarker = last
	} else {
		l.continueWith(l.uploads[1:])
	}
	return nil
}

// continueWith selects the next stage, given the uploads of the current page that are left.
func (l *listing) continueWith(uploads []s3list.Entry) {
	l.uploads, l.partMarker = uploads, 0
	switch {
	case len(uploads) > 0:
		l.stage = listingParts
	case l.keyMarker != "":
		l.stage = listingUploads
	default:
		l.stage = complete
	}
}
