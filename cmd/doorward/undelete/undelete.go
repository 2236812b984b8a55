// Package undelete restores the deleted objects of a versioned bucket by removing their delete markers. Unlike a copy of a version,
// that needs no storage.
package undelete

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/internal/lifecycle"
)

// Bucket sends S3 requests, as [client.S3Bucket] does.
type Bucket interface {
	Send(ctx context.Context, method, key string, query url.Values) (http.Header, []byte, error)
}

// Job restores the keys with a prefix whose delete markers above their newest content are all from a period.
type Job struct {
	Bucket Bucket
	Prefix string
	Since  time.Time // the start of the period
	DryRun bool
	// CheckPermission, if set, returns the error that the removal of a key's markers would have. A dry run calls it concurrently.
	CheckPermission func(ctx context.Context, key string) error
	// Observe is called for each key that was deleted in the period, with the reason if it was not restored. No calls are concurrent.
	Observe func(key string, err error)
}

// Result counts the deleted keys.
type Result struct {
	Restored       int `json:"restored"`
	Failed         int `json:"failed"`
	DeletedEarlier int `json:"deleted_earlier"`
}

var (
	errNoContent = errors.New("no version with content is left")
	// A write can replace the version null at any time, so its removal could destroy content.
	errNullMarker = errors.New("its delete marker has the ID null: copy an earlier version instead")
)

// maxRequests is the number of keys that are restored at a time.
const maxRequests = 16

// Run stops at an outage, and then returns the counts so far. A key stays deleted until its last step, so Run can be repeated.
func (j *Job) Run(ctx context.Context) (r Result, err error) {
	for l := (&listing{bucket: j.Bucket, prefix: j.Prefix}); !l.isDone && err == nil; {
		var keys []history
		if keys, err = l.readNext(ctx); err == nil {
			err = j.restoreAll(ctx, keys, &r)
		}
	}
	return r, err
}

func (j *Job) restoreAll(ctx context.Context, keys []history, r *Result) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var running sync.WaitGroup
	var mu sync.Mutex
	slots := make(chan struct{}, maxRequests)
	for _, h := range keys {
		if !h[0].IsMarker || !h[0].IsLatest {
			continue
		}
		if slices.ContainsFunc(h, func(v version) bool { return v.IsMarker && v.modified.Before(j.Since) }) {
			r.DeletedEarlier++
			continue
		}
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			err := j.restore(ctx, h)
			if _, isOutage := errors.AsType[*client.Unavailable](err); isOutage {
				stop(err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			r.count(err)
			j.Observe(h[0].Key, err)
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

func (r *Result) count(err error) {
	if err == nil {
		r.Restored++
	} else {
		r.Failed++
	}
}

// restore removes the current marker last, so that an interruption leaves the key to the next run.
func (j *Job) restore(ctx context.Context, h history) error {
	markers, last := h[:len(h)-1], h[len(h)-1]
	switch {
	case last.IsMarker:
		return errNoContent
	case slices.ContainsFunc(markers, func(v version) bool { return v.VersionID == "null" || v.VersionID == "" }):
		return errNullMarker
	case j.DryRun && j.CheckPermission != nil:
		return j.CheckPermission(ctx, last.Key)
	case j.DryRun:
		return nil
	}
	for _, marker := range slices.Backward(markers) {
		if _, _, err := j.Bucket.Send(ctx, http.MethodDelete, marker.Key, url.Values{"versionId": {marker.VersionID}}); err != nil {
			return err
		}
	}
	return nil
}

// ReadExpirations returns the lifecycle rules of a bucket that expire current objects. A restored object has its former age.
func ReadExpirations(ctx context.Context, b Bucket) (lifecycle.Rules, error) {
	_, document, err := b.Send(ctx, http.MethodGet, "", url.Values{"lifecycle": {""}})
	if e, ok := errors.AsType[*client.Error](err); ok && (e.Status == http.StatusNotFound || e.Status == http.StatusNotImplemented) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	rules, err := lifecycle.ParseStored(document)
	if lifecycle.IsUnsupported(err) {
		err = errors.New("the rules do more than delete by prefix and age")
	}
	return slices.DeleteFunc(rules, func(r lifecycle.Rule) bool { return r.Days == 0 }), err
}
