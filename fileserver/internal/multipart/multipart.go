// Package multipart checks the completion of a multipart upload, and computes the ETag and checksum of its object.
package multipart

import (
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// S3's limits for the number of a part, and for the size of each part but the last.
const (
	MaxParts    = 10000
	MinPartSize = 5 << 20
)

// Content describes a part, or the object that parts form. Its field names are a stored format.
type Content struct {
	ETag     string
	Checksum checksum.Sum
	Size     int64
}

// Listed is a part as a completion names it.
type Listed struct {
	Number   int32
	ETag     string
	Checksum string // can be empty
}

// Completion is the request that turns an upload into its object.
type Completion struct {
	Upload     string
	Parts      []Listed     // at least one, in ascending order
	Size       *int64       // of the object
	Checksum   checksum.Sum // of the object; each field can be empty
	Conditions condition.Write
}

// Check compares the listed parts with the stored ones, and describes the object. kind has the algorithm and type with which the
// upload was created. load is called for each part in order, and returns [fs.ErrNotExist] for a missing part.
func (c *Completion) Check(kind checksum.Sum, load func(number int32) (Content, error)) (object Content, _ error) {
	parts, err := c.loadParts(load)
	if err != nil {
		return object, err
	}
	for _, p := range parts {
		object.Size += p.Size
	}
	given := c.Checksum
	switch {
	case c.Size != nil && *c.Size != object.Size:
		return object, fault.InvalidRequest(fmt.Sprintf("The parts have %d bytes, but x-amz-mp-object-size is %d.", object.Size, *c.Size))
	case given.Type != "" && given.Type != kind.Type:
		return object, fault.InvalidRequest(fmt.Sprintf("The upload was created with the checksum type %q, not with %q.", kind.Type, given.Type))
	case given.Value != "" && kind.Algorithm == "":
		return object, errUnannounced
	}
	object.ETag = c.computeETag()
	if kind.Algorithm == "" {
		return object, nil
	}
	object.Checksum, err = Combine(kind, parts)
	if err != nil {
		return object, err
	}
	if computed := object.Checksum.Value; given.Value != "" && given.Value != computed && fmt.Sprint(given.Value, "-", len(parts)) != computed {
		return object, fault.BadDigest(kind.Algorithm)
	}
	return object, nil
}

var errUnannounced = fault.InvalidRequest("The checksum cannot be verified. Name its algorithm when you create the upload, and send that checksum with each part.")

func (c *Completion) loadParts(load func(number int32) (Content, error)) (parts []Content, _ error) {
	for i, listed := range c.Parts {
		p, err := load(listed.Number)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if err != nil || !condition.IsSameETag(p.ETag, listed.ETag) || listed.Checksum != "" && listed.Checksum != p.Checksum.Value {
			return nil, fault.InvalidPart(c.Upload, listed.Number, listed.ETag)
		}
		if i < len(c.Parts)-1 && p.Size < MinPartSize {
			return nil, fault.BadRequest(sigv4.EntityTooSmall, "Each part but the last needs at least 5 MiB.",
				"ProposedSize", fmt.Sprint(p.Size), "MinSizeAllowed", fmt.Sprint(MinPartSize))
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// computeETag returns the MD5 of the parts' MD5s, and their number.
func (c *Completion) computeETag() string {
	digest := md5.New()
	for _, p := range c.Parts {
		raw, _ := hex.DecodeString(strings.Trim(p.ETag, `"`)) // an invalid ETag matches no part
		digest.Write(raw)
	}
	return fmt.Sprintf(`"%x-%d"`, digest.Sum(nil), len(c.Parts))
}

// Combine returns the checksum of the given algorithm and type for the concatenation of parts.
func Combine(kind checksum.Sum, parts []Content) (checksum.Sum, error) {
	sums := make([]checksum.Part, len(parts))
	for i, p := range parts {
		sums[i] = checksum.Part{Value: p.Checksum.Value, Size: p.Size}
	}
	return checksum.Combine(kind, sums)
}

// IsRetry reports whether the completion has already created the object that has this upload ID and ETag.
func (c *Completion) IsRetry(uploadID, etag string) bool {
	return uploadID == c.Upload && c.computeETag() == etag
}
