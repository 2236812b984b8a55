package private

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// startSweepable returns a server with a versioned bucket, whose own sweep never runs.
func startSweepable(t *testing.T, dirs layout) *server {
	s := serveWithoutJobs(t, openIn(t, dirs, durable.Off, t.Output()))
	must(t, s.simple.MakeBucket())
	s.setVersioning("Enabled")
	return s
}

type withoutJobs struct{ *Backend }

func (withoutJobs) Jobs() []fileserver.Job { return nil }

func serveWithoutJobs(t *testing.T, files *Backend) *server {
	return serveAs(t, files, withoutJobs{files})
}

// attachValue gives a file or folder a large value that is two days old, and returns the path of that value.
func (s *server) attachValue(at location) string {
	all := attributes{}
	must(s.t, s.files.addTable(all, []byte(strings.Repeat(at.path(), maxInlineValue))))
	must(s.t, s.files.storeAttributes(at, all))
	return s.age(s.files.tablePath(all))
}

func (s *server) age(path string) string {
	must(s.t, os.Chtimes(path, time.Time{}, time.Now().Add(-2*day)))
	return path
}

// addUnusedValue returns the path of an old value that nothing names.
func (s *server) addUnusedValue() string {
	id := s.put("deleted", "x", "")
	value := s.attachValue(inBucket("deleted"))
	s.remove("deleted", id)
	return value
}

func TestTheWalkKeepsEachValueThatIsNamedOrNotReleased(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startSweepable(t, dirs)
		for _, key := range []string{"dir/object", "folder/", "aside", "aside/b", "orphan"} {
			s.put(key, "", "")
		}
		kept := map[string]string{}
		for _, key := range []string{"version", "orphan"} {
			s.put(key, "x", "")
			kept[key] = s.attachValue(inBucket(key))
			s.remove(key, "")
		}
		must(t, os.Remove("bucket/orphan"))
		upload := inBucket("big").uploads().child(s.simple.Begin("big").SendAll("one").ID)
		draft := upload.newDraft()
		_, err := s.files.writeMarker(draft)
		must(t, err)
		for name, at := range map[string]location{
			"bucket": inBucket(""), "object": inBucket("dir/object"), "folder": inBucket("folder"),
			"aside": inBucket("aside").aside(), "upload": upload, "part": upload.child("1"), "draft": draft,
		} {
			kept[name] = s.attachValue(at)
		}
		unused := s.addUnusedValue()
		for _, value := range kept {
			s.files.releases.add(filepath.Base(value))
		}
		kept["not released"] = unused + "-other"
		must(t, os.WriteFile(kept["not released"], nil, 0o600))
		s.age(kept["not released"])

		s.files.removeReleasedValues(t.Context())
		for name, value := range kept {
			if !exists(value) {
				t.Errorf("%s: the value is removed", name)
			}
		}
		if exists(unused) {
			t.Error("the unused value remains")
		}
	})
}

func TestTheStartRemovesTheMetadataOfDeletedObjects(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithBucket(t, dirs)
	tags := func(value string) string {
		return fmt.Sprintf("a=%[1]s&b=%[1]s&c=%[1]s&d=%[1]s", strings.Repeat(value, 250))
	}
	for key, value := range map[string]string{"kept": "s", "twin": "s", "deleted": "d"} {
		s.put(key, "x", tags(value))
	}
	want := s.describe("kept", "")
	s.remove("twin", "")
	s.remove("deleted", "")
	s.stop()
	values, err := filepath.Glob(dirs.largeValues() + "/[A-Z0-9]*")
	must(t, err)
	for _, value := range values {
		s.age(value)
	}
	s = startServer(t, dirs)
	if len(values) != 6 {
		t.Fatalf("the values are %q", values)
	}
	wait.Until(t, "only the tags and metadata of one object remain", func() bool {
		left, _ := filepath.Glob(dirs.largeValues() + "/[A-Z0-9]*")
		return len(left) == 2
	})
	s.want("kept", "", want)
}

func TestTheWalkRunsDailyAndWhenTheDiskIsCrowded(t *testing.T) {
	tier.CI(t)
	dirs := newLayout(t, withXattrs)
	synctest.Test(t, func(t *testing.T) {
		files := openIn(t, dirs, durable.Off, t.Output())
		defer fileserver.Maintain(files, 0)()
		release := func() string {
			synctest.Wait()
			value := filepath.Join(dirs.largeValues(), newValueName())
			must(t, os.WriteFile(value, nil, 0o600))
			files.releases.add(filepath.Base(value))
			return value
		}
		value := release()
		for _, remains := range []bool{true, false} {
			time.Sleep(13 * time.Hour)
			if exists(value) != remains {
				t.Fatalf("the value exists: %v", !remains)
			}
		}
		files.releases.count.Store(1 << 40)
		value = release()
		time.Sleep(time.Second)
		if exists(value) {
			t.Error("no early walk has run")
		}
	})
}

// hookedStore calls a function before the sweep reads the attributes of a file or folder.
type hookedStore struct {
	attributeStore
	beforeRead func(location) error
}

func (s hookedStore) listValues(at location) ([]string, error) {
	if err := s.beforeRead(at); err != nil {
		return nil, err
	}
	return s.attributeStore.listValues(at)
}

// sweepWith runs a sweep with a hook that requests do not call.
func (s *server) sweepWith(beforeRead func(location) error) {
	b := s.files
	sweeper := &Backend{dirs: b.dirs, log: b.log, claim: b.claim, disk: b.disk, releases: b.releases, store: hookedStore{b.store, beforeRead}}
	sweeper.removeReleasedValues(s.ctx)
}

func TestNoWriteDuringTheWalkLosesAValue(t *testing.T) {
	var object location
	for name, prepare := range map[string]func(s *server) (value string, write func()){
		"a deletion": func(s *server) (string, func()) {
			return s.attachValue(object), func() { s.remove("k", "") }
		},
		"a restoration": func(s *server) (string, func()) {
			value := s.attachValue(object)
			marker := s.remove("k", "")
			return value, func() { s.remove("k", marker) }
		},
		"a key below the object": func(s *server) (string, func()) {
			return s.attachValue(object), func() { s.put("k/b", "x", "") }
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSweepable(t, newLayout(t, withXattrs))
			object = inBucket("k")
			for step, isReached := 0, true; isReached; step++ {
				s.listPages(1000, "", func(key, id string) { s.remove(key, id) })
				s.put("k", "x", "")
				unused := s.addUnusedValue()
				value, write := prepare(s)
				s.files.releases.add(filepath.Base(value)) // as if this file were a copy of a deleted one
				reads := 0
				s.sweepWith(func(location) error {
					if reads == step {
						write()
					}
					reads++
					return nil
				})
				isReached = reads > step
				if isReached && !exists(value) || exists(unused) {
					t.Fatalf("write before read %d: the value exists: %v, and the unused one: %v", step, exists(value), exists(unused))
				}
			}
		})
	}
}

func TestTheWalkRemovesNothingUnlessItHasReadEverything(t *testing.T) {
	moveAway := func(t *testing.T, dir string) {
		must(t, os.Rename(dir, dir+"-away"))
		must(t, os.Mkdir(dir, 0o700))
	}
	for name, obstruct := range map[string]func(*testing.T, layout){
		"the objects are not mounted":  func(t *testing.T, dirs layout) { moveAway(t, dirs.objects) },
		"the versions are not mounted": func(t *testing.T, dirs layout) { moveAway(t, dirs.versions()) },
		"versions are behind a link":   func(t *testing.T, dirs layout) { must(t, os.Symlink(t.TempDir(), dirs.versions()+"/photos")) },
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withXattrs)
			s := startSweepable(t, dirs)
			value := s.addUnusedValue()
			obstruct(t, dirs)
			s.files.removeReleasedValues(t.Context())
			if !exists(value) {
				t.Error("the value is removed")
			}
		})
	}
}
