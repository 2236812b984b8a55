package private

import "context"

func (b *Backend) GetObjectTagging(_ context.Context, bucket, key, id string) (tags map[string]string, _ error) {
	all, err := b.readAttributes(location{bucket, key}, id)
	if err == nil {
		err = all.decode(tagsAttribute, &tags) // damaged tags must not pass a policy as none
	}
	return tags, err
}

func (b *Backend) PutObjectTagging(_ context.Context, bucket, key, id string, tags map[string]string) error {
	return b.changeVersion(location{bucket, key}, id, func(version *file) error {
		if len(tags) == 0 {
			return b.removeAttribute(version.stored, tagsAttribute)
		}
		changed := attributes{}
		changed.setPairs(tagsAttribute, tags)
		return b.storeAttributes(version.stored, changed)
	})
}

func (b *Backend) DeleteObjectTagging(ctx context.Context, bucket, key, id string) error {
	return b.PutObjectTagging(ctx, bucket, key, id, nil)
}
