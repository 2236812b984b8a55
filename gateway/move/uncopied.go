package move

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/s3list"
)

// hiddenSearch prints the objects that MinIO omits from its listings.
const hiddenSearch = `find /mnt/data/* -name xl.meta | sed 's,/xl\.meta$,,' | ` +
	`awk '{ all[$0] } END { for (key in all) for (up = key; sub(/\/[^\/]*$/, "", up);) if (up in all) { print key; break } }'`

// maxVersionPages limits the search for an old version, which must fit into one task.
const maxVersionPages = 200

// listUncopied returns what the bucket may have, although no copy of its listing gets it.
func (b *Bucket) listUncopied(ctx context.Context) (all []v1.Difference, _ error) {
	if b.Dialect.Product == compat.MinIO {
		detail := fmt.Sprintf("%s is MinIO, where an object such as item hides item/image from listings, and so from the copy. "+
			"With MinIO's drive in place of /mnt/data, this command must print nothing: %s", b.Server, hiddenSearch)
		all = append(all, v1.Difference{Kind: v1.DiffersHidden, Detail: detail})
	}
	versioning, err := b.read(ctx, findSetting(v1.DiffersVersioning))
	if err != nil || versioning.summary == "" && !bytes.Contains(versioning.document, []byte("Suspended")) {
		return all, err
	}
	detail, err := b.findOldVersion(ctx)
	if detail != "" {
		all = append(all, v1.Difference{Kind: v1.DiffersVersions, Detail: detail})
	}
	return all, err
}

// findOldVersion returns "" if the bucket has only current versions.
func (b *Bucket) findOldVersion(ctx context.Context) (detail string, _ error) {
	var after s3list.Page
	for range maxVersionPages {
		page, err := b.listVersions(ctx, &after, 1000)
		if at := slices.IndexFunc(page.Version, func(v s3list.Entry) bool { return !v.IsLatest }); at >= 0 {
			return fmt.Sprintf("%s has old versions, such as of %q, which are not copied", b.Server, page.Version[at].Key), nil
		}
		if err != nil || !page.IsTruncated {
			return "", err
		}
		after = page
	}
	return fmt.Sprintf("%s may have old versions after %q, which are not copied", b.Server, after.NextKeyMarker), nil
}

// listVersions returns the page after another one. It is empty at a server without versions.
func (b *Bucket) listVersions(ctx context.Context, after *s3list.Page, size int) (page s3list.Page, _ error) {
	if !b.Dialect.Routes(s3.OpListObjectVersions) {
		return page, nil
	}
	const purpose = "list the versions"
	query := url.Values{"versions": {""}, "max-keys": {fmt.Sprint(size)}, "encoding-type": {"url"}}
	after.AddVersionMarkers(query)
	r, err := b.send(ctx, purpose, Request{Method: http.MethodGet, Query: query})
	if err != nil || r.Status == http.StatusNotImplemented {
		return page, err
	}
	if r.Status != http.StatusOK || s3list.Decode(bytes.NewReader(r.Body), &page) != nil || page.XMLName.Local != "ListVersionsResult" {
		return s3list.Page{}, b.describeFailure(purpose, r)
	}
	return page, nil
}
