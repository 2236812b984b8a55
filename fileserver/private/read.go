package private

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/backend"

	"github.com/doorward/doorward/fileserver/internal/download"
)

// GetObject returns the description of a delete marker together with the error.
func (b *Backend) GetObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	id := aws.ToString(in.VersionId)
	f, content, err := b.openObject(location{*in.Bucket, aws.ToString(in.Key)}, id, !ctx.(*fasthttp.RequestCtx).IsHead())
	if f != nil && !f.isObject() {
		return &s3.GetObjectOutput{DeleteMarker: new(true), LastModified: new(f.modified())}, err
	}
	if err != nil {
		return nil, err
	}
	object := download.Object{Description: f.describe(), Size: f.size(), File: content}
	object.NewVerify = func(start, length int64) download.Verify { return b.newVerify(f, content, start, length) }
	if id != "" {
		object.Description.VersionId = &id
	}
	if in.ChecksumMode != "" {
		object.Checksum = f.attributes.checksum()
	}
	if in.PartNumber != nil {
		object.PartEnds = f.origin().Parts
	}
	return object.Respond(ctx, in)
}

// origin returns the zero value for an object that was not uploaded in parts, or whose list of parts is damaged.
// The caller must not change the list.
func (f *file) origin() backend.MpUploadMetadata {
	return origins.load(f.attributes[partsAttribute], func(packed []byte) (backend.MpUploadMetadata, int) {
		origin, _ := backend.UnmarshalMpUploadMetadata(packed, false)
		return origin, len(origin.Parts)
	})
}

// origins saves each range of an object with 10,000 parts the 4 ms that unpacking their list takes.
var origins partLists[backend.MpUploadMetadata]

var holdStatuses = map[string]types.ObjectLockLegalHoldStatus{flagOff: types.ObjectLockLegalHoldStatusOff, flagOn: types.ObjectLockLegalHoldStatusOn}

// describe omits damaged attributes, so that the content stays readable.
func (f *file) describe() *s3.GetObjectOutput {
	a := f.attributes
	out := &s3.GetObjectOutput{
		ETag: new(f.etag()), VersionId: a.text(versionIDAttribute), LastModified: new(f.modified()), Metadata: a.pairs(metadataAttribute),
		ContentType: a.text(contentTypeAttribute), ContentEncoding: a.text(encodingAttribute), ContentLanguage: a.text(languageAttribute),
		ContentDisposition: a.text(dispositionAttribute), CacheControl: a.text(cacheAttribute), ExpiresString: a.text(expiresAttribute),
		WebsiteRedirectLocation: a.text(redirectAttribute), ObjectLockLegalHoldStatus: holdStatuses[string(a[holdAttribute])],
	}
	if count := len(a.pairs(tagsAttribute)); count > 0 {
		out.TagCount = new(int32(count))
	}
	var own retention
	if a.decode(retentionAttribute, &own) == nil && own.Mode != "" {
		out.ObjectLockMode = types.ObjectLockMode(own.Mode)
		out.ObjectLockRetainUntilDate = &own.RetainUntilDate
	}
	return out
}
