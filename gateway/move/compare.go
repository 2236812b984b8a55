package move

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	v1 "github.com/doorward/doorward/api/v1"
)

const (
	// batchSize is the number of keys that are compared between two checks of whether a page is complete.
	batchSize = 256
	// maxPageSize is the size in bytes of the differences at which a page is complete. The differences of one more batch still fit the store's limit.
	maxPageSize = 64 << 10
	// differenceSize is the size of an encoded difference without its texts.
	differenceSize = 48
	// maxRequests is the number of concurrent requests for objects.
	maxRequests = 64
)

// Compare fills one page of a comparison, from page.Marker until isDue returns true. It retains nothing between pages, so any gateway
// can continue, and its memory does not depend on the number of objects.
func Compare(ctx context.Context, source, target *Bucket, page *v1.Comparison, isDue func() bool) error {
	c := comparison{source: listing{bucket: source}, target: listing{bucket: target}, page: page}
	if err := c.start(ctx); err != nil {
		return err
	}
	for {
		batch, err := c.readBatch(ctx)
		if err != nil {
			return err
		}
		if err := c.compareBatch(ctx, batch); err != nil {
			return err
		}
		if len(batch) < batchSize {
			page.Marker = ""
			return nil
		}
		if isDue() || c.size >= maxPageSize {
			page.Marker = encodeMarker(c.source.last, c.target.last)
			return nil
		}
	}
}

type comparison struct {
	source, target listing
	page           *v1.Comparison
	protectors     []protector
	size           int // of the page's differences
}

// start positions the listings. On the first page, it compares the buckets themselves.
func (c *comparison) start(ctx context.Context) (err error) {
	source, target := c.source.bucket, c.target.bucket
	if c.source.last, c.target.last, err = decodeMarker(c.page.Marker); err != nil {
		return err
	}
	hasSource, err := source.Exists(ctx)
	if err != nil {
		return err
	}
	hasTarget, err := target.Exists(ctx)
	switch {
	case err != nil:
		return err
	case hasSource && !hasTarget:
		return fmt.Errorf("the S3 server %s does not have the bucket: run `doorward bucket prepare %s %[1]s`, and copy the objects", target.Server, c.page.Bucket)
	}
	c.page.SourceMissing, c.source.isDone, c.target.isDone = !hasSource, !hasSource, !hasTarget
	if !hasSource {
		return nil
	}
	if c.protectors, err = newProtectors(ctx, source, target, c.page.Protections); err != nil || c.page.Marker != "" {
		return err
	}
	return compareBuckets(ctx, source, target, c.page)
}

// readBatch merges the next keys of both listings. A short batch is the last.
func (c *comparison) readBatch(ctx context.Context) ([]pair, error) {
	batch := make([]pair, 0, batchSize)
	for len(batch) < batchSize {
		s, err := c.source.peek(ctx)
		if err != nil {
			return nil, err
		}
		t, err := c.target.peek(ctx)
		if err != nil || s == nil && t == nil {
			return batch, err
		}
		var p pair
		if s != nil && (t == nil || s.key <= t.key) {
			p.key, p.source = s.key, s
			c.source.take()
			c.page.Objects++
		}
		if t != nil && (s == nil || t.key <= s.key) {
			p.key, p.target = t.key, t
			c.target.take()
		}
		batch = append(batch, p)
	}
	return batch, nil
}

func (c *comparison) compareBatch(ctx context.Context, batch []pair) error {
	var queried []*pair
	hasSample := false // a server may rename metadata, which only HEAD shows
	for n := range batch {
		p := &batch[n]
		p.needsHeads = !p.compareListed()
		if !hasSample && p.kind == "" && p.isCopied() && !p.isFolder() {
			hasSample, p.needsHeads = true, true
		}
		switch {
		case p.needsHeads && !p.isFolder() && (c.source.isEmpty() || c.target.isEmpty()):
			p.compare()
		case p.needsHeads || len(c.protectors) > 0:
			queried = append(queried, p)
		}
	}
	if err := inParallel(ctx, len(queried), func(ctx context.Context, n int) error { return c.query(ctx, queried[n]) }); err != nil {
		return err
	}
	for _, p := range batch {
		if d := p.difference(); d != nil {
			c.add(*d)
		} else if p.isSizeOnly {
			c.page.SizeOnly++
		}
		for _, d := range p.unprotected {
			c.add(d)
		}
	}
	if slices.ContainsFunc(batch, hasPrivateFile) && !slices.Contains(c.page.Warnings, privateFilesWarning) {
		c.page.Warnings = append(c.page.Warnings, privateFilesWarning)
	}
	return nil
}

func (c *comparison) add(d v1.Difference) {
	c.page.Differences = append(c.page.Differences, d)
	c.size += differenceSize + len(d.Key) + len(d.Detail)
}

// query compares what the listings do not report. It finds at most one difference of each kind.
func (c *comparison) query(ctx context.Context, p *pair) error {
	if p.needsHeads {
		if err := p.compareHeads(ctx, c.source.bucket, c.target.bucket); err != nil {
			return err
		}
	}
	for _, each := range c.protectors {
		if !p.isCopied() || slices.ContainsFunc(p.unprotected, func(d v1.Difference) bool { return d.Kind == each.kind }) {
			continue
		}
		_, d, err := each.compare(ctx, p.key)
		if err != nil {
			return err
		}
		if d != nil {
			p.unprotected = append(p.unprotected, *d)
		}
	}
	return nil
}

// inParallel calls do with each number below count, and returns the first error.
func inParallel(ctx context.Context, count int, do func(context.Context, int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	slots := make(chan struct{}, maxRequests)
	var running sync.WaitGroup
	for n := 0; n < count && ctx.Err() == nil; n++ {
		slots <- struct{}{}
		running.Go(func() {
			if err := do(ctx, n); err != nil {
				cancel(err)
			}
			<-slots
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

const privateFilesWarning = "The shared file system denies the gateway access to some files. They were compared by the complete listing, without their metadata."

func hasPrivateFile(p pair) bool {
	return p.source != nil && p.source.isPrivate || p.target != nil && p.target.isPrivate
}

// encodeMarker returns the marker for the last keys of both listings.
func encodeMarker(source, target string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(source)) + "." + base64.RawURLEncoding.EncodeToString([]byte(target))
}

func decodeMarker(marker string) (source, target string, err error) {
	first, second, isPair := strings.Cut(marker, ".")
	a, errFirst := base64.RawURLEncoding.DecodeString(first)
	b, errSecond := base64.RawURLEncoding.DecodeString(second)
	if marker != "" && (!isPair || errFirst != nil || errSecond != nil) {
		return "", "", errors.New("the marker is invalid: send the marker of the previous response, unchanged")
	}
	return string(a), string(b), nil
}
