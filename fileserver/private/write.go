package private

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3response"
)

func (b *Backend) PutObject(ctx context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	if request, ok := ctx.(*fasthttp.RequestCtx); !ok || !request.IsPost() { // the length of a form is only an upper bound
		in.Body = newWholeBody(in.Body, in.ContentLength)
	}
	out, err := b.put(ctx, in, nil)
	return out, explain(err)
}

// put stores an object. It also gets the attributes that a copy has inherited from its source.
func (b *Backend) put(ctx context.Context, in s3response.PutObjectInput, inherited attributes) (out s3response.PutObjectOutput, _ error) {
	object := location{*in.Bucket, aws.ToString(in.Key)}
	conditions := writeConditions{in.IfMatch, in.IfNoneMatch}
	if err := checkKey(object.key); err != nil {
		return out, err
	}
	defer b.transfers.share(object.bucket)()
	if err := b.checkTarget(object, conditions); err != nil { // before the client sends the content
		return out, err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	in.Key = &draft.key
	if object.isFolder() {
		in.Key = new(draft.key + "/")
	}
	in.IfMatch, in.IfNoneMatch = nil, nil
	out, err := b.Posix.PutObject(ctx, in)
	if err != nil {
		return out, err
	}
	if err := b.storeAttributes(draft, inherited); err != nil {
		return out, err
	}
	if object.isFolder() {
		return out, b.publishFolder(draft, object, conditions)
	}
	out.VersionID, err = b.publish(ctx, draft, object, conditions)
	return out, err
}

// changeAttribute runs a call that changes one attribute of a version, which the store syncs. Without the lock, the
// change could miss the copy that a concurrent write retains.
func (b *Backend) changeAttribute(object location, version string, change func(version string) error) error {
	if err := cmp.Or(checkKey(object.key), checkVersionID(version)); err != nil {
		return err
	}
	defer b.writers.lock(object.path())()
	return change(b.resolveVersion(object, version))
}

func (b *Backend) PutObjectTagging(ctx context.Context, bucket, key, version string, tags map[string]string) error {
	return b.changeAttribute(location{bucket, key}, version, func(version string) error {
		return b.Posix.PutObjectTagging(ctx, bucket, key, version, tags)
	})
}

func (b *Backend) DeleteObjectTagging(ctx context.Context, bucket, key, version string) error {
	return b.PutObjectTagging(ctx, bucket, key, version, nil)
}

func (b *Backend) PutObjectRetention(ctx context.Context, bucket, key, version string, retention []byte) error {
	return b.changeAttribute(location{bucket, key}, version, func(version string) error {
		return b.Posix.PutObjectRetention(ctx, bucket, key, version, retention)
	})
}

func (b *Backend) PutObjectLegalHold(ctx context.Context, bucket, key, version string, isOn bool) error {
	return b.changeAttribute(location{bucket, key}, version, func(version string) error {
		return b.Posix.PutObjectLegalHold(ctx, bucket, key, version, isOn)
	})
}
