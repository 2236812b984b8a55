package private

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestPruningSparesTheValuesOfAnotherDirectoryOfObjects(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithBucket(t, dirs)
	s.putAll("kept")
	value := s.attachValue(inBucket("kept"))
	s.stop()

	var log strings.Builder
	other := layout{objects: t.TempDir(), metadata: dirs.metadata}
	openIn(t, other, durable.Off, &log).Shutdown()
	wantLog(t, log.String(), "has also served another directory, last at "+dirs.objects)
	must(t, os.MkdirAll(other.objects+"/stray/folder", 0o700))

	wantVerdicts(t, other, 0, "unchecked: other objects")
	_, err := prune(t, other, false)
	wantLog(t, fmt.Sprint(err), "last at "+dirs.objects)
	_, err = prune(t, dirs, false)
	_, record, _ := strings.Cut(fmt.Sprint(err), "no objects that you need, delete ")
	must(t, os.Remove(record))
	_, err = prune(t, dirs, false)
	must(t, err)
	if !exists(value) {
		t.Error("the value of an object was moved")
	}
}

func TestAMovedDirectoryOfObjectsIsRecognized(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	unused, used := leaveUnusedValue(t, dirs)
	moved := layout{objects: filepath.Join(t.TempDir(), "moved"), metadata: dirs.metadata}
	must(t, os.Rename(dirs.objects, moved.objects))
	_, err := prune(t, moved, false)
	must(t, err)
	if exists(unused) || !exists(used) {
		t.Error("the wrong values were moved")
	}

	var log strings.Builder
	openIn(t, moved, durable.Off, &log).Shutdown()
	if strings.Contains(log.String(), "another directory") {
		t.Errorf("the start logs %s", &log)
	}
	wantLog(t, fmt.Sprint(layout{objects: t.TempDir(), metadata: dirs.metadata}.checkSoleDirectory()), "has recorded "+moved.objects+": name their directory with --objects")
}

func TestARequestReportsAMissingValueUntilItIsRestored(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	var log strings.Builder
	files := openIn(t, dirs, durable.Off, &log)
	s := serveWithoutJobs(t, files)
	must(t, s.simple.MakeBucket())
	s.putAll("a")
	must(t, files.store.set(inBucket("a"), metadataAttribute, []byte(`{"note":"`+strings.Repeat("x", maxInlineValue)+`"}`)))
	names, err := files.store.listValues(inBucket("a"))
	must(t, err)
	value := filepath.Join(dirs.largeValues(), names[0])

	must(t, os.Rename(value, value+".backup"))
	for range 2 {
		s.want("a", "", "abc [] map[]")
	}
	wantFinding(t, files, fileprotocol.FilesDamaged, "found: 1")
	if count := strings.Count(log.String(), value); count != 1 {
		t.Errorf("the log names the value %d times: %s", count, &log)
	}
	must(t, os.Rename(value+".backup", value))
	wantFinding(t, files, fileprotocol.FilesDamaged, "")
}
