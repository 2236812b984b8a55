package move

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/doorward/doorward/gateway/compat"
)

// object is what a listing or a HEAD request reports.
type object struct {
	key      string
	size     int64
	etag     string
	modified time.Time

	// Only HEAD reports these. The metadata is nil for an object that is encrypted with its owner's key.
	metadata    map[string]string
	isEncrypted bool
	isPrivate   bool // the file system has denied the HEAD request, so the metadata is nil
}

func normalizeETag(etag string) string { return strings.ToLower(strings.Trim(etag, `"`)) }

// hasMD5 reports whether the ETag is the MD5 of the content, as far as is known.
func (o *object) hasMD5() bool {
	return !o.isEncrypted && len(o.etag) == 32 && strings.Trim(o.etag, "0123456789abcdef") == ""
}

func (o *object) isFolder() bool { return o.size == 0 && strings.HasSuffix(o.key, "/") }

// head returns an object with its metadata, or nil if it does not exist. listed is nil if the listing did not have the key.
func (b *Bucket) head(ctx context.Context, key string, listed *object) (*object, error) {
	if listed == nil && (strings.HasSuffix(key, "/") || b.Dialect.CheckKey(key) != nil) { // the server might return another object
		return nil, nil
	}
	purpose := fmt.Sprintf("read the metadata of %q", key)
	r, err := b.send(ctx, purpose, Request{Method: http.MethodHead, Key: key})
	switch {
	case errors.Is(err, ErrPrivateFile):
		return b.findPrivateFile(ctx, key, listed)
	case err != nil, r.Status == http.StatusNotFound, r.Header.Get("X-Amz-Delete-Marker") == "true":
		return nil, err
	case r.Status == http.StatusBadRequest && listed != nil: // SSE-C
		o := *listed
		o.isEncrypted = true
		return &o, nil
	case r.Status != http.StatusOK:
		return nil, b.describeFailure(purpose, r)
	}
	o := object{key: key, etag: normalizeETag(r.Header.Get("Etag"))}
	if listed != nil { // whose time is more precise
		o = *listed
	} else {
		o.modified, _ = http.ParseTime(r.Header.Get("Last-Modified")) // a missing time is zero
		if o.size, err = strconv.ParseInt(r.Header.Get("Content-Length"), 10, 64); err != nil {
			return nil, fmt.Errorf("%s at %s: the response has no size", purpose, b.Server)
		}
	}
	o.metadata = readMetadata(r.Header)
	o.isEncrypted = r.Header.Get("X-Amz-Server-Side-Encryption") != ""
	return &o, nil
}

// headListed is head for an object that exists only if a listing has it, because some servers confirm HEAD for any directory.
func (b *Bucket) headListed(ctx context.Context, key string, listed *object) (_ *object, err error) {
	if listed == nil && b.Dialect.CheckKey(key) == nil { // the other server may list in another order
		listed, err = b.find(ctx, key)
	}
	if listed == nil {
		return nil, err
	}
	return b.head(ctx, key, listed)
}

// find returns an object as a listing reports it, or nil if it does not exist.
func (b *Bucket) find(ctx context.Context, key string) (*object, error) {
	from := listing{bucket: b, prefix: key, size: 1}
	if name, isFolder := strings.CutSuffix(key, "/"); isFolder && b.Dialect.Product == compat.SharedFiles {
		// It reaches a folder in a private directory only from the top. The dot precedes the slash.
		from = listing{bucket: b, last: name + "." + string(unicode.MaxRune), size: 1}
	}
	first, err := from.peek(ctx)
	if first == nil || first.key != key {
		return nil, err
	}
	return first, nil
}

// findPrivateFile returns a file as the listing reports it, or nil if it does not exist.
func (b *Bucket) findPrivateFile(ctx context.Context, key string, listed *object) (*object, error) {
	if listed == nil { // the other server may list in another order
		var err error
		if listed, err = b.find(ctx, key); listed == nil {
			return nil, err
		}
	}
	o := *listed
	o.isPrivate = true
	return &o, nil
}

var (
	// droppedMetadata is not copied by rclone, so another copy cannot remove that difference.
	droppedMetadata  = []string{"expires", "x-amz-website-redirect-location"}
	standardMetadata = append([]string{"cache-control", "content-disposition", "content-encoding", "content-language", "content-type"}, droppedMetadata...)
	// copyMetadata is written by rclone, whatever the source has.
	copyMetadata = []string{"x-amz-meta-btime", "x-amz-meta-md5chksum"}
	// defaultTypes are what servers report for an object without a content type.
	defaultTypes = []string{"application/octet-stream", "binary/octet-stream"}
)

// mtimeMetadata is a time in seconds. If the source has none, rclone stores the source's modification time in the copy.
const mtimeMetadata = "x-amz-meta-mtime"

func readMetadata(header http.Header) map[string]string {
	metadata := map[string]string{}
	for name, values := range header {
		name = strings.ToLower(name)
		value := strings.Join(values, ",")
		switch {
		case value == "", slices.Contains(copyMetadata, name), name == "content-type" && slices.Contains(defaultTypes, value):
		case strings.HasPrefix(name, "x-amz-meta-"), slices.Contains(standardMetadata, name):
			metadata[name] = value
		}
	}
	return metadata
}

// mtime returns the value of [mtimeMetadata] in whole seconds.
func (o *object) mtime() (seconds int64, ok bool) {
	whole, _, _ := strings.Cut(o.metadata[mtimeMetadata], ".")
	seconds, err := strconv.ParseInt(whole, 10, 64)
	return seconds, err == nil
}

// listChangedMetadata returns the names of the metadata in which two objects differ.
func listChangedMetadata(source, target *object) []string {
	all := maps.Clone(source.metadata)
	maps.Copy(all, target.metadata)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		if name != mtimeMetadata {
			return source.metadata[name] == target.metadata[name]
		}
		a, sourceHas := source.mtime()
		b, targetHas := target.mtime()
		return !sourceHas || !targetHas || a == b
	})
}

// isOutdated reports whether the source was written after the copy, or after the version that rclone has copied.
func isOutdated(source, target *object) bool {
	if copied, ok := target.mtime(); ok && source.metadata[mtimeMetadata] == "" && source.modified.Unix() > copied {
		return true
	}
	if target.modified.Nanosecond() == 0 { // the server reports whole seconds
		return source.modified.Unix() > target.modified.Unix()
	}
	return source.modified.After(target.modified)
}
