package raft

import (
	"io"
	"path/filepath"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/subprocess"
)

func TestALackOfDescriptorsDamagesNoSnapshot(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	dir := t.TempDir()
	files, err := hraft.NewFileSnapshotStore(dir, 1, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	sink, err := files.Create(1, 1, 1, hraft.Configuration{}, 1, nil)
	if err != nil || sink.Close() != nil {
		t.Fatal("no snapshot:", err)
	}
	s := &snapshotStore{SnapshotStore: files, dir: filepath.Join(dir, "snapshots")}
	s.newest.Store(sink.ID())
	subprocess.WithoutDescriptors(t, func() { s.verifyNewest(true) })
	_, content, err := s.Open(sink.ID())
	if err != nil {
		t.Fatal(err)
	}
	content.Close()
}
