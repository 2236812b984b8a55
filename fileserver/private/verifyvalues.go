package private

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/doorward/doorward/fileserver/durable"
)

// checkValues fails if a file or folder names large values that are missing.
func (v *Verifier) checkValues(at location) error {
	store := v.files.store
	names, err := store.listValues(at)
	if err != nil {
		return ignoreMissing(err)
	}
	var missing []string
	for _, name := range names {
		_, err := os.Lstat(filepath.Join(store.valueFolder(), name))
		if !durable.IsMissing(err) && err != nil {
			return err
		}
		if err == nil {
			continue
		}
		if again, _ := store.listValues(at); slices.Contains(again, name) { // a running server can have replaced it
			missing = append(missing, name)
		}
	}
	if missing == nil {
		return nil
	}
	return fmt.Errorf("its large metadata is missing from %s: %s (file %s)", store.valueFolder(), strings.Join(missing, ", "), quotePath(at.path()))
}

// verifyValues is for subjects without content, which do not count as intact.
func (v *Verifier) verifyValues(subject string, at location) {
	if err := v.checkValues(at); err != nil {
		v.record(subject, err)
	}
}

func (v *Verifier) verifyUploads(bucket location) {
	for ofKey := range foldersIn(bucket.with(uploadsDir)) {
		for dir := range foldersIn(ofKey) {
			subject := fmt.Sprintf("bucket %s, upload %s", bucket.bucketName(), filepath.Base(dir.key))
			for _, at := range []location{ofKey, dir} {
				v.verifyValues(subject, at)
			}
			for _, part := range entriesOf(dir) {
				v.verifyValues(subject, dir.child(part.Name()))
			}
		}
	}
}
