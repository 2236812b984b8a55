package private

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// noncurrentAttributes are the [listedAttributes] of a noncurrent version, whose ID is its name.
var noncurrentAttributes = []string{etagAttribute, stampAttribute, checksumsAttribute, deleteMarkerAttribute}

// versionPage collects the versions and delete markers of a page.
type versionPage struct{ walker }

// ListVersions implements [fileserver.VersionsAndRules].
func (b *Backend) ListVersions(r *call.Request, page *listing.Page, afterVersion string) error {
	if err := b.checkReadableHistory(b.dirs.bucket(r.Bucket)); err != nil {
		return err
	}
	p := versionPage{walker{Backend: b, page: page, bucket: b.dirs.bucket(r.Bucket), hasMarkers: true}}
	p.add = func(current *file) error { return p.addVersions(current, "") }
	if err := p.continueKey(page.After, afterVersion); err != nil {
		return err
	}
	return p.walk()
}

// continueKey adds the remaining versions of the key with which the previous page has ended.
func (p *versionPage) continueKey(key, id string) error {
	isListed := strings.HasPrefix(key, p.page.Prefix) && p.page.CommonPrefix(key) == ""
	if id == "" || !isListed || checkKey(key) != nil {
		return nil
	}
	if err := checkPath(p.bucket.with(key)); err != nil {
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
	null := slices.Index(ids, call.NullVersion)
	for i, id := range ids {
		if !follows(i) {
			continue
		}
		version := current
		if id != current.versionID() {
			version, err = folder.load(id)
		}
		if version != nil {
			err = p.addVersion(current.key, version, formatVersionMarker(ids, i, null))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// afterNull starts a version marker that lies after the null version, and ends with the next ID. The ID of the last entry would not
// show that position once a client has deleted the entry.
const afterNull = call.NullVersion + "-"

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
		return func(i int) bool { return ids[i] != call.NullVersion && ids[i] <= next }
	}
	return func(i int) bool { return marker != call.NullVersion && (ids[i] == call.NullVersion || ids[i] < marker) }
}

// addVersion takes the marker with which a page would continue after the version.
func (p *versionPage) addVersion(key string, f *file, next string) error {
	e := f.list(key)
	e.Version = f.versionID()
	e.IsLatest = !f.isNoncurrent
	if err := p.page.Add(e); err != nil {
		return err
	}
	p.page.NextVersion = next
	return nil
}
