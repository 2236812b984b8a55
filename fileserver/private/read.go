package private

import (
	"cmp"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/download"
)

// OpenObject implements [fileserver.Backend].
func (b *Backend) OpenObject(r *call.Request) (*call.Object, error) {
	f, content, err := b.openObject(b.dirs.locate(r.Name), r.Version, r.Operation == s3.OpGetObject)
	if f != nil && !f.isObject() {
		return &call.Object{IsMarker: true, Modified: f.modified(), Version: f.versionID()}, err
	}
	if err != nil {
		return nil, err
	}
	o := f.summarize()
	o.Description = f.attributes.decodeDescription()
	o.Version = cmp.Or(r.Version, o.Version)
	o.PartEnds = f.origin().Parts
	o.Expiration = b.announceExpiration(r.Name, f)
	o.File = content
	o.NewVerify = func(start, length int64) download.Verify { return b.newVerify(f, content, start, length) }
	return o, nil
}

// summarize returns what the response to a write has.
func (f *file) summarize() *call.Object {
	version := string(f.attributes[versionIDAttribute])
	return &call.Object{ETag: f.etag(), Version: version, Size: f.size(), Modified: f.modified(), Checksum: f.attributes.checksum()}
}

var holdStatuses = map[string]call.Hold{flagOff: call.HoldOff, flagOn: call.HoldOn}

// decodeDescription omits damaged attributes, so that the content stays readable.
func (a attributes) decodeDescription() call.Description {
	d := call.Description{Tags: a.pairs(tagsAttribute), Hold: holdStatuses[string(a[holdAttribute])]}
	d.Properties = call.Properties{
		ContentType: string(a[contentTypeAttribute]), ContentEncoding: string(a[encodingAttribute]), ContentLanguage: string(a[languageAttribute]),
		ContentDisposition: string(a[dispositionAttribute]), CacheControl: string(a[cacheAttribute]), Expires: string(a[expiresAttribute]),
		Redirect: string(a[redirectAttribute]), Metadata: a.pairs(metadataAttribute),
	}
	if a.decode(retentionAttribute, &d.Retention) != nil {
		d.Retention = call.Retention{}
	}
	return d
}
