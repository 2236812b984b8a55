package move

// This file compares and copies folder objects, which are empty and end in a slash. Copying tools drop them.

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/compat"
)

// isFolder reports whether the source has a folder object, and the target has no other object with its key.
func (p *pair) isFolder() bool {
	return p.source != nil && p.source.isFolder() && (p.target == nil || p.target.isFolder())
}

// compareFolder reports a folder object that the target lacks, or has with other metadata.
func (p *pair) compareFolder(ctx context.Context, source, target *Bucket) (err error) {
	if p.target, err = target.headListed(ctx, p.key, p.target); err != nil {
		return err
	}
	if p.target != nil {
		if p.source, err = source.head(ctx, p.key, p.source); err != nil || p.source == nil {
			return err
		}
	}
	if !p.isFolder() {
		p.compare()
		return nil
	}
	if p.target != nil {
		if p.detail = describeFolderMetadata(p.source, p.target); p.detail == "" {
			return nil
		}
	}
	p.kind = v1.DiffersFolder
	obstacle, err := target.findFolderObstacle(ctx, p.key)
	if obstacle != "" {
		p.detail, p.isPermanent = obstacle, true
	}
	return err
}

// describeFolderMetadata returns "" unless the metadata differs. It ignores the content type, which many servers choose for a folder.
func describeFolderMetadata(source, target *object) string {
	if source.metadata == nil || target.metadata == nil {
		return ""
	}
	return strings.Join(slices.DeleteFunc(listChangedMetadata(source, target), func(name string) bool { return name == "content-type" }), ", ")
}

// findFolderObstacle returns why the bucket cannot store a folder object, or "".
func (b *Bucket) findFolderObstacle(ctx context.Context, key string) (string, error) {
	switch d := b.Dialect; {
	case d.Product == compat.SharedFiles:
		return b.Server + " is a shared file system, where the folder would not belong to the owner of its files", nil
	case d.Has(compat.StoresFoldersAsObjects):
		return b.Server + " is not known to store folder objects", nil
	case d.CheckKey(key) != nil:
		return b.Server + " could resolve the key to another object", nil
	case d.ExactKeys, !d.Has(compat.IgnoresTrailingSlash):
		return "", nil
	}
	twin, err := b.find(ctx, strings.TrimSuffix(key, "/"))
	if twin == nil {
		return "", err
	}
	return b.Server + " could confuse it with the object without the slash", nil
}

// copyFolder gives the target a folder object of the source with its metadata, and reads it back. It returns the difference that remains.
func copyFolder(ctx context.Context, source, target *Bucket, key string) (_ *v1.Difference, err error) {
	p := pair{key: key}
	if p.source, err = source.headListed(ctx, key, nil); err != nil {
		return nil, err
	}
	if !p.isFolder() {
		return &v1.Difference{Kind: v1.DiffersFolder, Key: key, Detail: source.Server + " has no such folder object"}, nil
	}
	if err := p.compareFolder(ctx, source, target); err != nil || p.kind != v1.DiffersFolder || p.isPermanent {
		return p.difference(), err
	}
	header := http.Header{}
	for name, value := range p.source.metadata {
		header.Set(name, value)
	}
	r, err := target.send(ctx, fmt.Sprintf("create the folder object %q", key), Request{Method: http.MethodPut, Key: key, Header: header})
	if err != nil {
		return nil, err
	}
	p = pair{key: key, source: p.source}
	if err := p.compareFolder(ctx, source, target); err != nil || p.kind == "" {
		return nil, err
	}
	p.detail = describeStatus(r) + ", and does not report the change"
	return p.difference(), nil
}
