package move

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/doorward/doorward/gateway/s3list"
)

// listing reads the objects of a bucket, and holds one page at a time.
type listing struct {
	bucket *Bucket
	prefix string
	size   int    // of a page; zero is the maximum
	last   string // the last key that was taken, or else the key after which the listing starts
	token  string // of the next page
	page   []object
	isDone bool // there is no next page
}

// peek returns the next object, or nil at the end.
func (l *listing) peek(ctx context.Context) (*object, error) {
	for len(l.page) == 0 {
		if l.isDone {
			return nil, nil
		}
		if err := l.readPage(ctx); err != nil {
			return nil, err
		}
	}
	return &l.page[0], nil
}

// take removes the object that peek has returned.
func (l *listing) take() {
	l.last = l.page[0].key
	l.page = l.page[1:]
}

// isEmpty reports whether the bucket has turned out to have no objects.
func (l *listing) isEmpty() bool { return l.isDone && l.last == "" && len(l.page) == 0 }

func (l *listing) readPage(ctx context.Context) error {
	const purpose = "list the objects"
	query := url.Values{"list-type": {"2"}, "max-keys": {strconv.Itoa(cmp.Or(l.size, 1000))}, "encoding-type": {"url"}}
	if l.prefix != "" {
		query.Set("prefix", l.prefix)
	}
	if l.token != "" {
		query.Set("continuation-token", l.token)
	} else if l.last != "" {
		query.Set("start-after", l.last)
	}
	r, err := l.bucket.send(ctx, purpose, Request{Method: http.MethodGet, Query: query})
	if err != nil {
		return err
	}
	if r.Status != http.StatusOK {
		return l.bucket.describeFailure(purpose, r)
	}
	page, token, err := parseListing(r.Body, l.token)
	if err == nil && !l.isNext(page) {
		err = errors.New("the S3 server repeats a page, or does not sort its keys")
	}
	if err != nil {
		return fmt.Errorf("%s at %s: %w", purpose, l.bucket.Server, err)
	}
	l.page, l.token, l.isDone = page, token, token == ""
	return nil
}

// isNext reports whether a page continues the listing.
func (l *listing) isNext(page []object) bool {
	if slices.ContainsFunc(page, func(o object) bool { return o.key == l.last }) {
		return false
	}
	return len(page) == 0 || canFollow(page[0].key, l.last)
}

// canFollow reports whether a listing can have key after previous. Servers on file systems may list folder by folder: a/b before a.b.
func canFollow(key, previous string) bool {
	return key > previous || strings.ReplaceAll(key, "/", "\x00") > strings.ReplaceAll(previous, "/", "\x00")
}

// parseListing returns the objects of the page with a token, and the token of the next page or "".
func parseListing(document []byte, token string) (objects []object, next string, err error) {
	page, next, err := s3list.ReadObjects(bytes.NewReader(document), token)
	if err != nil {
		return nil, "", err
	}
	for _, o := range page.Contents {
		modified, err := o.Modified()
		if page.HasInvalidKey || o.Key == "" || err != nil && o.LastModified != "" {
			return nil, "", errors.New("the listing has an invalid key or time")
		}
		objects = append(objects, object{key: o.Key, size: int64(o.Size), etag: normalizeETag(o.ETag), modified: modified})
	}
	return objects, next, nil
}
