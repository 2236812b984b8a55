package private

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/durable"
)

// putFolder stores a folder object (a key that ends with a slash). Its directory is not replaced, so its previous tags
// and metadata must be removed.
func (b *Backend) putFolder(ctx context.Context, in s3response.PutObjectInput, inherited attributes) (s3response.PutObjectOutput, error) {
	object := location{*in.Bucket, *in.Key}
	defer b.writers.lock(object.path())()
	out, err := b.makeFolderObject(ctx, in)
	if err != nil {
		return out, err
	}
	for name, isGiven := range map[string]bool{tagsAttribute: aws.ToString(in.Tagging) != "", metadataAttribute: len(in.Metadata) > 0} {
		if _, isInherited := inherited[name]; isGiven || isInherited {
			continue
		}
		if err := b.removeAttribute(object, name); err != nil {
			return out, err
		}
	}
	return out, b.storeAttributes(object, inherited.only(tagsAttribute, metadataAttribute))
}

func (b *Backend) makeFolderObject(ctx context.Context, in s3response.PutObjectInput) (out s3response.PutObjectOutput, _ error) {
	b.folders.RLock()
	defer b.folders.RUnlock()
	if aws.ToInt64(in.ContentLength) == 0 { // otherwise versitygw rejects the request
		if _, err := b.versioningOf(ctx, *in.Bucket); err != nil {
			return out, err
		}
		if err := b.disk.MakeFolders(filepath.Join(*in.Bucket, *in.Key)); err != nil {
			return out, err
		}
	}
	return b.Posix.PutObject(ctx, in)
}

// deleteFolder deletes a folder object. A directory with content stays as an implied folder.
func (b *Backend) deleteFolder(object location) error {
	b.folders.Lock()
	err := syscall.Rmdir(object.path())
	b.folders.Unlock()
	if err == syscall.ENOTEMPTY || err == syscall.EEXIST {
		err = b.removeAttribute(object, etagAttribute)
		b.prune(object.child("deleted")) // its content may have been deleted meanwhile
		return err
	}
	if err != nil {
		return err
	}
	if err := b.store.DeleteAttributes(object.bucket, object.key); err != nil {
		return err
	}
	b.prune(object)
	return nil
}

// removeImplied removes an empty folder that a deletion names although it is no object.
func (b *Backend) removeImplied(object location) error {
	if !object.isFolder() {
		return nil
	}
	if err := b.deleteFolder(object); !durable.IsMissing(err) {
		return err
	}
	return nil
}

// prune removes the empty implied folders above a removed file.
func (b *Backend) prune(removed location) {
	b.folders.Lock()
	defer b.folders.Unlock()
	dir := location{removed.bucket, filepath.Dir(filepath.Clean(removed.key))}
	for dir.key != "." && dir.key != "/" && dir.key != posix.MetaTmpMultipartDir && b.removeFolderLocked(dir) {
		dir.key = filepath.Dir(dir.key)
	}
}

// pruneTree removes a tree of implied folders that has no files, as a crash can leave it. It reports whether the tree is gone.
func (b *Backend) pruneTree(dir location) bool {
	if !b.pruneContent(dir) {
		return false
	}
	b.folders.Lock()
	defer b.folders.Unlock()
	return b.removeFolderLocked(dir)
}

// pruneContent applies [Backend.pruneTree] to the entries of a folder, until one of them stays.
func (b *Backend) pruneContent(dir location) bool {
	f, err := os.Open(dir.path())
	if err != nil {
		return durable.IsMissing(err)
	}
	defer f.Close()
	for {
		entries, _ := f.ReadDir(1) // the removal of the folder fails if an error hides an entry
		if len(entries) == 0 {
			return true
		}
		child := dir.child(entries[0].Name())
		if child.key != posix.MetaTmpDir && (!entries[0].IsDir() || !b.pruneTree(child)) {
			return false
		}
	}
}

// removeFolderLocked removes an empty folder, unless it is an object or was prepared in a shell. It reports whether the
// folder is gone.
func (b *Backend) removeFolderLocked(dir location) bool {
	_, err := b.store.RetrieveAttribute(nil, dir.bucket, dir.key, etagAttribute)
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	isInBucket := !filepath.IsAbs(dir.bucket)
	if !errors.Is(err, meta.ErrNoSuchKey) || isInBucket && isPrepared(dir.path()) || syscall.Rmdir(dir.path()) != nil {
		return false
	}
	_ = b.store.DeleteAttributes(dir.bucket, dir.key) // a leftover has no ETag, so it has no effect
	return true
}

// isPrepared reports whether a folder has another owner, group or mode than an upload would give it.
func isPrepared(dir string) bool {
	info, err1 := os.Lstat(dir)
	parent, err2 := os.Lstat(filepath.Dir(dir))
	if err1 != nil || err2 != nil || !info.IsDir() {
		return false
	}
	owner, parentOwner := info.Sys().(*syscall.Stat_t), parent.Sys().(*syscall.Stat_t)
	hasUsualGroup := owner.Gid == parentOwner.Gid || int(owner.Gid) == os.Getegid()
	return info.Mode() != fs.ModeDir|0o700|parent.Mode()&fs.ModeSetgid || int(owner.Uid) != os.Geteuid() || !hasUsualGroup
}
