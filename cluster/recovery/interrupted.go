package recovery

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/internal/durable"
)

const (
	// IncompleteAside is the folder of a data directory to which its store is being moved.
	IncompleteAside = changes.AsidePrefix + "incomplete"
	// Marker is a file of a data directory, from the first change of a restore until its node has started.
	Marker = "restoring"
)

// MarkRestore records that a restore begins. No node must be using the directory.
func MarkRestore(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.Write(filepath.Join(dir, Marker), nil)
}

// CheckNotHalfMoved fails if a part of a store has been moved aside. The files that a node creates would collide with that part.
func CheckNotHalfMoved(dir string) error {
	folder := filepath.Join(dir, IncompleteAside)
	if isThere, err := exists(folder); !isThere {
		return err
	}
	return fmt.Errorf("a part of the store is in %s: repeat the interrupted command, which is `doorward backup restore --replace-store`, "+
		"`doorward setup --restore PATH` or `doorward cluster set-aside`", folder)
}

// ConfirmRestore fails if a restore has begun, but has not written its state. Otherwise it removes the [Marker].
func ConfirmRestore(dir string, hasState func() (bool, error)) error {
	marker := filepath.Join(dir, Marker)
	if isThere, err := exists(marker); !isThere {
		return err
	}
	isComplete, err := hasState()
	if err != nil {
		return err
	}
	if !isComplete {
		return fmt.Errorf("a restore into %s was interrupted: repeat `doorward backup restore` or `doorward setup --restore PATH`. "+
			"To join another store instead, run `doorward cluster set-aside`", dir)
	}
	return durable.Remove(marker)
}

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if os.IsNotExist(err) {
		return false, nil
	}
	return err == nil, err
}
