package move

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

// maxSkew is how far the clocks of two servers can differ while both accept the gateway's signatures, with some reserve for
// the duration of a copy.
const maxSkew = 15 * time.Minute

// pair is one key at both servers, and the result of its comparison.
type pair struct {
	key            string
	source, target *object // nil if the server lacks it

	kind, detail string // of the difference, if there is one
	isPermanent  bool
	isSizeOnly   bool
	needsHeads   bool
	unprotected  []v1.Difference // in tags and locks
}

// isCopied reports whether both servers have the key.
func (p *pair) isCopied() bool { return p.source != nil && p.target != nil }

// difference returns nil if the object and its copy are equal, apart from tags and locks.
func (p *pair) difference() *v1.Difference {
	if p.kind == "" {
		return nil
	}
	return &v1.Difference{Kind: p.kind, Key: p.key, Detail: p.detail, Permanent: p.isPermanent}
}

// compareListed compares what the listings report, and returns whether that suffices.
func (p *pair) compareListed() bool {
	s, t := p.source, p.target
	switch {
	case s == nil:
		return t.isFolder()
	case t == nil, p.isFolder():
		return false
	case s.size != t.size:
		p.compare()
		return true
	case s.etag != t.etag: // they may be encrypted, or the copy of a large object may have finished long after it was overwritten
		return false
	case s.modified.IsZero() || s.modified.Add(maxSkew).After(t.modified):
		return false
	}
	p.compare()
	return true
}

// compareHeads queries both servers. That also finds an object that a server lists in another order, or hides from listings.
func (p *pair) compareHeads(ctx context.Context, source, target *Bucket) (err error) {
	if p.isFolder() {
		return p.compareFolder(ctx, source, target)
	}
	if p.source == nil {
		p.source, err = source.head(ctx, p.key, nil)
		if p.source != nil {
			p.target, err = target.head(ctx, p.key, p.target)
		}
	} else {
		p.target, err = target.head(ctx, p.key, p.target)
		if p.target != nil {
			p.source, err = source.head(ctx, p.key, p.source)
		}
	}
	p.compare()
	return err
}

// compare defines when an object and its copy differ.
func (p *pair) compare() {
	s, t := p.source, p.target
	switch {
	case s == nil && t == nil: // deleted meanwhile
	case t == nil:
		p.kind = v1.DiffersMissing
	case s == nil:
		p.kind = v1.DiffersExtra
	case s.size != t.size:
		p.kind, p.detail = v1.DiffersContent, fmt.Sprintf("%d bytes, but the copy has %d", s.size, t.size)
	case s.etag != "" && s.etag == t.etag:
		p.compareMetadata()
	case s.hasMD5() && t.hasMD5():
		p.kind, p.detail = v1.DiffersContent, "another checksum"
	case isOutdated(s, t):
		p.kind, p.detail = v1.DiffersContent, "newer than its copy"
	default:
		p.isSizeOnly = true
		p.compareMetadata()
	}
}

func (p *pair) compareMetadata() {
	if p.source.metadata == nil || p.target.metadata == nil {
		return
	}
	names := listChangedMetadata(p.source, p.target)
	isCopied := func(name string) bool {
		return !slices.Contains(droppedMetadata, name) || p.target.metadata[name] != ""
	}
	switch {
	case slices.ContainsFunc(names, isCopied):
		p.kind, p.detail = v1.DiffersMetadata, strings.Join(names, ", ")
	case p.source.isEncrypted && !p.target.isEncrypted:
		p.kind, p.detail = v1.DiffersEncryption, "the copy is not encrypted"
	case len(names) > 0:
		p.kind, p.detail = v1.DiffersHeaders, strings.Join(names, ", ")
	}
}
