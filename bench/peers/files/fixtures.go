package files

import (
	"cmp"
	"context"
	"crypto/md5"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

const versionedBucket = "history"

// AddVersionedBucket creates a bucket with versioning, and returns the server with that bucket.
func (s *Server) AddVersionedBucket(ctx context.Context) (*Server, error) {
	owner, versioned := *cmp.Or(s.behind, s), *s // a gateway's user cannot create buckets
	owner.bucket, versioned.bucket = versionedBucket, versionedBucket
	if err := owner.Send(ctx, 0, http.MethodPut, "", nil); err != nil {
		return nil, err
	}
	const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	return &versioned, owner.Send(ctx, 0, http.MethodPut, "?versioning", []byte(enabled))
}

// UploadInParts makes a multipart upload whose parts have the same content.
func (s *Server) UploadInParts(ctx context.Context, path string, part []byte, count int) error {
	var document strings.Builder
	if err := s.Do(ctx, Request{Method: http.MethodPost, Path: path + "?uploads"}, &document); err != nil {
		return err
	}
	_, id, _ := strings.Cut(document.String(), "<UploadId>")
	id, _, _ = strings.Cut(id, "<")
	path += "?uploadId=" + url.QueryEscape(id)
	list, sum := []byte("<CompleteMultipartUpload>"), md5.Sum(part)
	for n := 1; n <= count; n++ {
		if err := s.Send(ctx, 0, http.MethodPut, fmt.Sprint(path, "&partNumber=", n), part); err != nil {
			return err
		}
		list = fmt.Appendf(list, "<Part><PartNumber>%d</PartNumber><ETag>%x</ETag></Part>", n, sum)
	}
	return s.Send(ctx, 0, http.MethodPost, path, append(list, "</CompleteMultipartUpload>"...))
}

// LinkObjects fills the folder target with hard links to the uploaded objects in source, because uploads would take minutes.
func (s *Server) LinkObjects(source, target string, count int) error {
	from, to := filepath.Join(s.dir, s.bucket, source), filepath.Join(s.dir, s.bucket, target)
	objects, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for n := range count {
		object, inner := objects[n%len(objects)], ""
		if object.IsDir() { // MinIO has a folder for each object
			inner = "xl.meta"
		}
		link := filepath.Join(to, fmt.Sprintf("%06d", n), inner)
		if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
			return err
		}
		if err := os.Link(filepath.Join(from, object.Name(), inner), link); err != nil {
			return err
		}
	}
	return nil
}

// ListPages reads a listing, and fails unless each of its first pages is full.
func (s *Server) ListPages(ctx context.Context, query string, pages int) error {
	path := query
	for n := range pages {
		var document strings.Builder
		if err := s.Do(ctx, Request{Method: http.MethodGet, Path: path}, &document); err != nil {
			return err
		}
		_, rest, hasNext := strings.Cut(document.String(), "<NextContinuationToken>")
		if keys := strings.Count(document.String(), "<Key>"); keys != 1000 || !hasNext && n < pages-1 {
			return fmt.Errorf("page %d of %s has %d keys, or is the last", n+1, query, keys)
		}
		token, _, _ := strings.Cut(rest, "<")
		path = query + "&continuation-token=" + url.QueryEscape(token)
	}
	return nil
}
