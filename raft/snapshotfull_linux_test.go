package raft

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	hraft "github.com/hashicorp/raft"
)

func TestASnapshotThatMeetsAFullDiskDeletesOnlyItsFolder(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		before, after string // the file that has no room before Create, and after it
		size          int
	}{
		"at its creation":          {before: metaFile},
		"in a write":               {before: stateFile, size: 1 << 20},
		"in the last write":        {before: stateFile, size: 1},
		"in its final description": {after: metaFile, size: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // so that the folder's name is known
				dir := t.TempDir()
				files, err := hraft.NewFileSnapshotStore(dir, 1, io.Discard)
				if err != nil {
					t.Fatal(err)
				}
				s := &snapshotStore{SnapshotStore: files, dir: filepath.Join(dir, snapshotDir), disk: newDisk(nil, nil, nil)}
				other, err := s.Create(1, 7, 2, hraft.Configuration{}, 1, nil)
				if err != nil {
					t.Fatal(err)
				}
				defer other.Cancel()
				time.Sleep(time.Second)
				folder := filepath.Join(s.dir, fmt.Sprintf("2-7-%d.tmp", time.Now().UnixMilli()))
				fillFile(t, folder, row.before)
				sink, err := s.Create(1, 7, 2, hraft.Configuration{}, 1, nil)
				if err == nil {
					fillFile(t, folder, row.after)
					err = writeAsTheLibrary(sink, row.size)
				}
				left, _ := os.ReadDir(s.dir)
				if !errors.Is(err, syscall.ENOSPC) || len(left) != 1 || left[0].Name() != other.ID()+".tmp" {
					t.Errorf("the error is %v, and %v is left; want only %s", err, left, other.ID())
				}
			})
		})
	}
}

// fillFile makes the writes to a file fail for lack of space. An empty name has no effect.
func fillFile(t *testing.T, folder, name string) {
	t.Helper()
	if name == "" {
		return
	}
	path := filepath.Join(folder, name)
	if err := errors.Join(os.MkdirAll(folder, 0o700), os.RemoveAll(path), os.Symlink("/dev/full", path)); err != nil {
		t.Fatal(err)
	}
}

func writeAsTheLibrary(sink hraft.SnapshotSink, size int) error {
	if _, err := sink.Write(make([]byte, size)); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}
