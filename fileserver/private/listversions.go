package private

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/listing"
)

// noncurrentAttributes are the [listedAttributes] of a noncurrent version, whose ID is its name.
var noncurrentAttributes = []string{etagAttribute, stampAttribute, checksumsAttribute, deleteMarkerAttribute}

// versionPage collects the versions and delete markers of a page.
type versionPage struct {
	walker
	versions []s3response.ObjectVersion
	markers  []types.DeleteMarkerEntry
	lastKey  string
	next     string // the version marker after the last entry
}

func (b *Backend) ListObjectVersions(_ context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	var p versionPage
	out, _, err := listing.Walk(func(page *listing.Page) error {
		add := func(current *file) error { return p.addVersions(current, "") }
		p.walker = walker{Backend: b, page: page, bucket: *in.Bucket, hasMarkers: true, add: add}
		if err := p.continueKey(in); err != nil {
			return err
		}
		return p.walk()
	}).ListObjectVersions(in)
	out.Versions, out.DeleteMarkers = p.versions, p.markers
	if *out.IsTruncated && *out.NextKeyMarker == p.lastKey {
		out.NextVersionIdMarker = &p.next
	}
	return out, err
}

// continueKey adds the remaining versions of the key with which the previous page has ended.
func (p *versionPage) continueKey(in *s3.ListObjectVersionsInput) error {
	key, id := aws.ToString(in.KeyMarker), aws.ToString(in.VersionIdMarker)
	isListed := strings.HasPrefix(key, aws.ToString(in.Prefix)) && p.page.CommonPrefix(key) == ""
	if id == "" || !isListed || checkKey(key) != nil {
		return nil
	}
	if err := checkPath(p.bucket + "/" + key); err != nil {
		return ignoreRejection(err)
	}
	return p.visitObject(key, func(current *file) error { return p.addVersions(current, id) })
}

// addVersions adds the versions of a key that follow an ID, or with "" all of them, until the page is full.
func (p *versionPage) addVersions(current *file, after string) error {
	ids, err := p.noncurrentIDs(current)
	if err != nil {
		return err
	}
	folder := p.openVersions(p.dirs.versionsOf(current.location), len(ids))
	defer folder.close()
	ids = slices.Insert(ids, 0, current.versionID())
	follows := parseVersionMarker(ids, after)
	null := slices.Index(ids, nullVersion)
	for i, id := range ids {
		if !follows(i) {
			continue
		}
		version := current
		if id != current.versionID() {
			version, err = folder.load(id)
		}
		if version != nil {
			err = p.addVersion(current.key, version)
		}
		if err != nil {
			return err
		}
		p.lastKey, p.next = current.key, formatVersionMarker(ids, i, null)
	}
	return nil
}

// afterNull starts a version marker that lies after the null version, and ends with the next ID. The ID of the last entry would not
// show that position once a client has deleted the entry.
const afterNull = nullVersion + "-"

// formatVersionMarker takes the indexes of the last entry, and of the null version or -1.
func formatVersionMarker(ids []string, last, null int) string {
	switch {
	case null < 0 || null > last || null == len(ids)-1:
		return ids[last]
	case last == len(ids)-1:
		return afterNull
	}
	return afterNull + ids[last+1]
}

// parseVersionMarker returns a test of whether the version at an index follows a marker. If the marker's version has been deleted,
// IDs still show the order.
func parseVersionMarker(ids []string, marker string) (follows func(int) bool) {
	if at := slices.Index(ids, marker); at >= 0 || marker == "" {
		return func(i int) bool { return i > at }
	}
	if next, ok := strings.CutPrefix(marker, afterNull); ok {
		return func(i int) bool { return ids[i] != nullVersion && ids[i] <= next }
	}
	return func(i int) bool { return marker != nullVersion && (ids[i] == nullVersion || ids[i] < marker) }
}

func (p *versionPage) addVersion(key string, f *file) error {
	if err := p.page.Reserve(key); err != nil {
		return err
	}
	v := s3response.ObjectVersion{
		Key: &key, VersionId: new(f.versionID()), IsLatest: new(!f.isNoncurrent()), LastModified: new(f.modified()),
		Size: new(f.size()), ETag: new(f.etag()), StorageClass: types.ObjectVersionStorageClassStandard,
	}
	if !f.isObject() {
		p.markers = append(p.markers, types.DeleteMarkerEntry{Key: v.Key, VersionId: v.VersionId, IsLatest: v.IsLatest, LastModified: v.LastModified})
		return nil
	}
	if sum := f.attributes.checksumKind(); sum.Algorithm != "" {
		v.ChecksumAlgorithm = []types.ChecksumAlgorithm{types.ChecksumAlgorithm(sum.Algorithm)}
		v.ChecksumType = types.ChecksumType(sum.Type)
	}
	p.versions = append(p.versions, v)
	return nil
}
