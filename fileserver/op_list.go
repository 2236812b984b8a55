package fileserver

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

const (
	storageClass = "STANDARD"
	// entryBytes is the usual size of a listed entry in XML.
	entryBytes = 400
)

// list is the document of a listing, whose keys can be URL-encoded.
type list struct {
	*document
	encodesKeys bool
}

func (x *exchange) encodesKeys() bool { return x.query.Get("encoding-type") == "url" }

// newList begins a document with the elements that all listings have.
func (x *exchange) newList(root string, isTruncated bool) list {
	l := list{newDocument(root), x.encodesKeys()}
	l.addKey("Prefix", x.query.Get("prefix"))
	l.addOptionalKey("Delimiter", x.query.Get("delimiter"))
	if l.encodesKeys {
		l.add("EncodingType", "url")
	}
	l.addBool("IsTruncated", isTruncated)
	return l
}

// addKey writes a space as %20, because only some clients decode a plus sign.
func (l list) addKey(name, key string) {
	if !l.encodesKeys {
		l.add(name, key)
		return
	}
	l.nest(name, func() { l.text = sigv4.AppendEscaped(l.text, key, true) })
}

func (l list) addOptionalKey(name, key string) {
	if key != "" {
		l.addKey(name, key)
	}
}

func (l list) addPrefixes(prefixes []string) {
	for _, prefix := range prefixes {
		l.nest("CommonPrefixes", func() { l.addKey("Prefix", prefix) })
	}
}

// addEntries names the owner unless that is empty.
func (l list) addEntries(p *listing.Page, owner string) {
	l.text = slices.Grow(l.text, entryBytes*len(p.Entries))
	for i := range p.Entries {
		e, name := &p.Entries[i], "Contents"
		if e.IsMarker {
			name = "DeleteMarker"
		} else if e.Version != "" {
			name = "Version"
		}
		l.nest(name, func() { l.addEntry(e, owner) })
	}
	l.addPrefixes(p.Prefixes)
}

func (l list) addEntry(e *listing.Entry, owner string) {
	l.addKey("Key", e.Key)
	if e.Version != "" {
		l.add("VersionId", e.Version)
		l.addBool("IsLatest", e.IsLatest)
	}
	l.addTime("LastModified", e.Modified)
	if e.IsMarker {
		return
	}
	l.add("ETag", e.ETag)
	l.addKind(e.Checksum)
	l.addInt("Size", e.Size)
	if owner != "" {
		l.addOwner("Owner", owner)
	}
	l.add("StorageClass", storageClass)
}

// readPage completes a query, and returns its page with the beginning of the document.
func (x *exchange) readPage(root string, q listing.Query, walk func(*listing.Page) error) (_ *listing.Page, _ list, err error) {
	q.Prefix = x.query.Get("prefix")
	q.Delimiter = x.query.Get("delimiter")
	q.EncodesKeys = x.encodesKeys()
	q.Limit, err = parseLimit("max-keys", x.query.Get("max-keys"))
	if err != nil {
		return nil, list{}, err
	}
	p, err := listing.Read(q, walk)
	if err != nil {
		return nil, list{}, err
	}
	x.set(regionHeader, region)
	l := x.newList(root, p.IsTruncated)
	l.add("Name", x.Bucket)
	l.addInt("MaxKeys", int64(q.Limit))
	return p, l, nil
}

func (x *exchange) walkObjects(p *listing.Page) error { return x.files.ListObjects(&x.Request, p) }

func (x *exchange) listObjects() error {
	marker := x.query.Get("marker")
	p, l, err := x.readPage("ListBucketResult", listing.Query{After: marker, IsMarker: marker != ""}, x.walkObjects)
	if err != nil {
		return err
	}
	l.addKey("Marker", marker)
	if p.IsTruncated {
		l.addKey("NextMarker", p.Last)
	}
	l.addEntries(p, x.config.AccessKey)
	return x.write(l.document)
}

func (x *exchange) listObjectsV2() error {
	q := listing.Query{After: x.query.Get("start-after"), Token: x.query.Get("continuation-token")}
	p, l, err := x.readPage("ListBucketResult", q, x.walkObjects)
	if err != nil {
		return err
	}
	l.addInt("KeyCount", int64(len(p.Entries)+len(p.Prefixes)))
	l.addOptionalKey("StartAfter", q.After)
	l.addOptional("ContinuationToken", q.Token)
	if p.IsTruncated {
		l.add("NextContinuationToken", p.NextToken())
	}
	var owner string
	if strings.EqualFold(x.query.Get("fetch-owner"), "true") {
		owner = x.config.AccessKey
	}
	l.addEntries(p, owner)
	return x.write(l.document)
}

func (x *exchange) listVersions() error {
	marker := x.query.Get("key-marker")
	p, l, err := x.readPage("ListVersionsResult", listing.Query{After: marker, IsMarker: marker != ""}, x.walkVersions)
	if err != nil {
		return err
	}
	l.addKey("KeyMarker", marker)
	l.add("VersionIdMarker", x.query.Get("version-id-marker"))
	if p.IsTruncated {
		l.addKey("NextKeyMarker", p.Last)
		l.addOptional("NextVersionIdMarker", p.NextVersion)
	}
	l.addEntries(p, "")
	return x.write(l.document)
}

// walkVersions lists each object as its null version in a mode without versions.
func (x *exchange) walkVersions(p *listing.Page) error {
	if v := x.files.VersionsAndRules(); v != nil {
		return v.ListVersions(&x.Request, p, x.query.Get("version-id-marker"))
	}
	err := x.walkObjects(p)
	for i := range p.Entries {
		p.Entries[i].Version = call.NullVersion
		p.Entries[i].IsLatest = true
	}
	p.NextVersion = call.NullVersion
	return err
}
