package private

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
)

// leaveUnusedValue returns a stopped directory's value that nothing names, and one that an old version names.
func leaveUnusedValue(t *testing.T, dirs layout) (unused, used string) {
	s := startSweepable(t, dirs)
	s.putAll("kept", "removed")
	used, unused = s.attachValue(inBucket("kept")), s.attachValue(inBucket("removed"))
	s.putAll("kept")
	must(t, os.Remove("bucket/removed"))
	s.stop()
	return unused, used
}

func prune(t *testing.T, dirs layout, isDryRun bool) (Pruned, error) {
	return PruneValues(t.Context(), Config{Objects: dirs.objects, Metadata: dirs.metadata, Disk: durable.Off}, isDryRun)
}

func TestPruningMovesOnlyUnusedValues(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		unused, used := leaveUnusedValue(t, dirs)
		for _, isDryRun := range []bool{true, false} {
			pruned, err := prune(t, dirs, isDryRun)
			must(t, err)
			if pruned.Count != 1 || !exists(used) || exists(unused) != isDryRun || exists(filepath.Join(dirs.pruned(), filepath.Base(unused))) == isDryRun {
				t.Errorf("dry run %v: %+v", isDryRun, pruned)
			}
		}
	})
}

func TestPruningFailsIfFilesMayBeAbsent(t *testing.T) {
	for name, row := range map[string]struct {
		obstruct func(*testing.T, layout)
		want     string
	}{
		"the server runs": {func(t *testing.T, dirs layout) { startServer(t, dirs) }, "is being served"},
		"it serves other objects": {func(t *testing.T, dirs layout) {
			startServer(t, layout{objects: t.TempDir(), metadata: dirs.metadata})
		}, "backend is being served"},
		"no bucket is there":      {func(t *testing.T, dirs layout) { must(t, os.RemoveAll(dirs.bucket("bucket").path())) }, "has no bucket"},
		"a bucket is not mounted": {func(t *testing.T, dirs layout) { must(t, os.Mkdir(dirs.objects+"/photos", 0o700)) }, "mount it"},
		"versions are missing":    {func(t *testing.T, dirs layout) { must(t, os.RemoveAll(dirs.versionsIn("bucket").path())) }, "are missing"},
		"a bucket with old versions is not there": {func(t *testing.T, dirs layout) {
			version := dirs.versionsIn("photos").path() + "/aa/bb/cc/key/version"
			must(t, os.MkdirAll(filepath.Dir(version), 0o700))
			must(t, os.WriteFile(version, nil, 0o600))
		}, "its folder is missing"},
		"no start has recorded the directory": {func(t *testing.T, dirs layout) { must(t, os.RemoveAll(dirs.served())) }, "start the server once"},
		"a bucket has no ID": {func(t *testing.T, dirs layout) {
			must(t, unix.Removexattr(dirs.bucket("bucket").path(), xattrPrefix+historyAttribute))
		}, "no start has recorded"},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withXattrs)
			unused, used := leaveUnusedValue(t, dirs)
			row.obstruct(t, dirs)
			_, err := prune(t, dirs, false)
			wantLog(t, fmt.Sprint(err), row.want)
			if !exists(unused) || !exists(used) {
				t.Error("a value was moved")
			}
		})
	}
}
