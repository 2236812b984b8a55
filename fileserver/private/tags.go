package private

import "github.com/doorward/doorward/fileserver/internal/call"

// ReadTags implements [fileserver.Backend].
func (b *Backend) ReadTags(r *call.Request) (tags map[string]string, _ error) {
	all, err := b.readAttributes(r.Name)
	if err == nil {
		err = all.decode(tagsAttribute, &tags) // damaged tags must not pass a policy as none
	}
	return tags, err
}

// WriteTags implements [fileserver.Backend].
func (b *Backend) WriteTags(r *call.Request, tags map[string]string) error {
	return b.changeVersion(r.Name, func(version *file) error {
		if len(tags) == 0 {
			return b.store.remove(version.stored, tagsAttribute)
		}
		changed := attributes{}
		changed.setPairs(tagsAttribute, tags)
		return b.storeAttributes(version.stored, changed)
	})
}
