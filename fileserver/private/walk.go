package private

import (
	"io"
	"io/fs"
	"iter"
	"os"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// sweepBatch is the number of names that a walk holds for each level of folders.
const sweepBatch = 256

// filesBelow yields the key of each entry that is not a folder, in no order. It yields a folder only with the error of reading it.
func filesBelow(dir location) iter.Seq2[location, error] {
	return func(yield func(location, error) bool) {
		yieldKeys(dir, func(string) bool { return true }, func(at location, err error) bool { return err == nil && at.isFolder() || yield(at, err) })
	}
}

// keysBelow is [filesBelow] for the folders whose keys enters accepts. It also yields the key of each folder, after its content.
func keysBelow(dir location, enters func(folder string) bool) iter.Seq2[location, error] {
	return func(yield func(location, error) bool) { yieldUnlessHidden(dir, enters, yield) }
}

func yieldKeys(dir location, enters func(string) bool, yield func(location, error) bool) (continues bool) {
	f, err := durable.OpenFile(dir.path(), os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW)
	if err != nil {
		return durable.IsMissing(err) || yield(dir, err)
	}
	defer f.Close()
	for err == nil {
		var entries []fs.DirEntry
		entries, err = f.ReadDir(sweepBatch)
		for _, e := range entries {
			child := dir.child(listing.NameOf(e, asideSuffix))
			if !e.IsDir() && !yield(child, nil) {
				return false
			}
			if e.IsDir() && enters(child.key+"/") && !yieldUnlessHidden(child.with(child.key+"/"), enters, yield) {
				return false
			}
		}
	}
	if err == io.EOF {
		return !dir.isFolder() || yield(dir, nil)
	}
	return durable.IsMissing(err) || yield(dir, err)
}

func yieldUnlessHidden(dir location, enters func(string) bool, yield func(location, error) bool) (continues bool) {
	hidden, err := isHidden(dir)
	if err != nil {
		return yield(dir, err)
	}
	return hidden || yieldKeys(dir, enters, yield)
}
