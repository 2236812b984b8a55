package private

import (
	"cmp"
	"context"
	"io"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

func (b *Backend) PutObject(ctx context.Context, in s3response.PutObjectInput) (out s3response.PutObjectOutput, _ error) {
	all, err := describeUpload(&in)
	if err != nil {
		return out, err
	}
	body := payload.New(in.Body, in.ContentLength, &in, cmp.Or(string(in.ChecksumAlgorithm), checksum.Default))
	if ctx.(*fasthttp.RequestCtx).IsPost() { // the length of a form is only an upper bound
		body.Size = -1
	}
	f, err := b.put(location{*in.Bucket, aws.ToString(in.Key)}, all, body, writeConditions{in.IfMatch, in.IfNoneMatch})
	if err != nil {
		return out, explain(err)
	}
	sum := all.checksum()
	out = s3response.PutObjectOutput{ETag: f.etag(), VersionID: string(all[versionIDAttribute]), Size: new(f.size()), ChecksumType: types.ChecksumType(sum.Type)}
	sum.CopyTo(&out)
	return out, nil
}

// describeUpload returns the attributes that the headers of a request set.
func describeUpload(in *s3response.PutObjectInput) (attributes, error) {
	tags, err := backend.ParseObjectTags(aws.ToString(in.Tagging))
	if err != nil {
		return nil, err
	}
	all := attributes{}
	all.setText(contentTypeAttribute, in.ContentType)
	all.setText(encodingAttribute, in.ContentEncoding)
	all.setText(languageAttribute, in.ContentLanguage)
	all.setText(dispositionAttribute, in.ContentDisposition)
	all.setText(cacheAttribute, in.CacheControl)
	all.setText(expiresAttribute, in.Expires)
	all.setText(redirectAttribute, in.WebsiteRedirectLocation)
	all.setPairs(metadataAttribute, in.Metadata)
	all.setPairs(tagsAttribute, tags)
	if in.ObjectLockLegalHoldStatus == types.ObjectLockLegalHoldStatusOn {
		all[holdAttribute] = []byte(flagOn)
	}
	if in.ObjectLockMode != "" {
		err = all.encode(retentionAttribute, retention{types.ObjectLockRetentionMode(in.ObjectLockMode), aws.ToTime(in.ObjectLockRetainUntilDate)})
	}
	return all, err
}

// put stores an object, and returns its description.
func (b *Backend) put(object location, all attributes, body payload.Body, conditions writeConditions) (*file, error) {
	defer b.transfers.share(object.bucket)()
	if err := b.checkUpload(object, all, conditions); err != nil {
		return nil, err
	}
	if err := b.reserve.check(object.bucket, body.Size); err != nil {
		return nil, err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	if object.isFolder() {
		f, err := b.writeFolderDraft(draft, all, body)
		if err != nil {
			return nil, err
		}
		return f, b.publishFolder(f, object, conditions)
	}
	f, err := b.writeDraft(draft, all, func(content *os.File) error {
		receive := func(w io.Writer) error { return all.receive(body, w) }
		if 0 <= body.Size && body.Size <= blockBytes { // its whole checksum serves as its table
			return receive(b.reserve.guard(content))
		}
		return b.writeWithTable(all, b.reserve.guard(content), receive)
	})
	if err != nil {
		return nil, err
	}
	return f, b.publish(f, object, conditions)
}

// checkUpload rejects a request before the client sends the content.
func (b *Backend) checkUpload(object location, all attributes, conditions writeConditions) error {
	if err := checkKey(object.key); err != nil {
		return err
	}
	bucket, err := b.loadSettings(object.bucket)
	if err != nil {
		return err
	}
	if !bucket.lock.Enabled && (all[retentionAttribute] != nil || all[holdAttribute] != nil) {
		return s3err.GetAPIError(s3err.ErrMissingObjectLockConfigurationNoSpaces)
	}
	return b.precheckTarget(object, conditions)
}
