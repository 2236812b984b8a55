package undelete

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/gateway/s3list"
)

// ErrUndatedMarkers rejects versitygw before anything is changed.
var ErrUndatedMarkers = errors.New("the S3 server does not report the time of a deletion: it is versitygw, or a built-in server that needs an upgrade")

type version struct {
	s3list.Version
	modified time.Time
}

// history has the versions of a key, from the current one down to the newest with content. It is never empty.
type history []version

// add sorts, because some servers list delete markers apart from the other versions.
func (h history) add(more []version) history {
	h = append(h, more...)
	slices.SortStableFunc(h, func(a, b version) int {
		switch {
		case a.IsLatest:
			return -1
		case b.IsLatest:
			return 1
		}
		return b.modified.Compare(a.modified)
	})
	if content := slices.IndexFunc(h, func(v version) bool { return !v.IsMarker }); content >= 0 {
		return h[:content+1]
	}
	return h
}

// listing holds back the keys of a page until it has read the next page. A key can continue there, and a server may need the last
// version of a page in order to continue.
type listing struct {
	bucket Bucket
	prefix string
	last   s3list.Page // has the markers of the next page
	held   map[string]history
	isDone bool
}

// readNext reads a page, and returns the keys that are complete.
func (l *listing) readNext(ctx context.Context) ([]history, error) {
	page, err := l.readPage(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the versions: %w", err)
	}
	if len(page) == 0 && !l.isDone {
		return nil, nil
	}
	complete := l.held
	l.held = map[string]history{}
	for key, versions := range page {
		l.held[key] = complete[key].add(versions)
		delete(complete, key)
	}
	keys := slices.Collect(maps.Values(complete))
	if l.isDone {
		keys = slices.AppendSeq(keys, maps.Values(l.held))
	}
	slices.SortFunc(keys, func(a, b history) int { return strings.Compare(a[0].Key, b[0].Key) })
	return keys, nil
}

// readPage returns the versions of the next page by key.
func (l *listing) readPage(ctx context.Context) (map[string][]version, error) {
	query := url.Values{"versions": {""}, "prefix": {l.prefix}, "encoding-type": {"url"}}
	l.last.AddVersionMarkers(query)
	header, body, err := l.bucket.Send(ctx, http.MethodGet, "", query)
	if err != nil {
		return nil, err
	}
	// Until the floor is 21: the built-in server of 0.23 calls itself versitygw, and differs only by the second header.
	if header.Get("Server") == "VERSITYGW" && header.Get("X-Doorward-Dates-Markers") == "" {
		return nil, ErrUndatedMarkers
	}
	page, all, err := s3list.ReadVersions(body)
	if err != nil {
		return nil, err
	}
	if err := page.CheckVersionMarkers(&l.last); err != nil {
		return nil, err
	}
	byKey := map[string][]version{}
	for _, v := range all {
		modified, err := v.Modified()
		if err != nil || page.HasInvalidKey || v.Key == "" || !strings.HasPrefix(v.Key, l.prefix) {
			return nil, errors.New("the listing has an invalid key or time")
		}
		byKey[v.Key] = append(byKey[v.Key], version{v, modified})
	}
	l.last = page
	l.isDone = !page.IsTruncated
	return byKey, nil
}
