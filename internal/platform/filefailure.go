package platform

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// IsFileFailure reports whether a file call has failed, and not because the file is missing. The file may then be intact, so the
// caller must not overwrite it, take it for empty, or report it as damaged.
func IsFileFailure(err error) bool {
	_, isOfPath := errors.AsType[*fs.PathError](err)
	_, isOfRename := errors.AsType[*os.LinkError](err)
	return (isOfPath || isOfRename) && !errors.Is(err, fs.ErrNotExist)
}

// AddDiskRemedy adds the remedy to an [IsFileFailure] error that stops a start. It returns other errors unchanged.
func AddDiskRemedy(err error) error {
	if !IsFileFailure(err) {
		return err
	}
	return fmt.Errorf("%w; check the disk and the file's permissions, and start again", err)
}
