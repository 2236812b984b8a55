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
	return func(yield func(location, error) bool) { yieldFiles(dir, yield) }
}

func yieldFiles(dir location, yield func(location, error) bool) (continues bool) {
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
			if e.IsDir() && !yieldUnlessHidden(child, yield) {
				return false
			}
		}
	}
	return err == io.EOF || durable.IsMissing(err) || yield(dir, err)
}

func yieldUnlessHidden(dir location, yield func(location, error) bool) (continues bool) {
	hidden, err := isHidden(dir.with(dir.key + "/"))
	if err != nil {
		return yield(dir, err)
	}
	return hidden || yieldFiles(dir, yield)
}
