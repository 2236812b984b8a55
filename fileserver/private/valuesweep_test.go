package private

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/wait"
)

// startSweepable returns a server with a versioned bucket, whose own sweep never runs.
func startSweepable(t *testing.T, dirs layout) *server {
	files := openIn(t, dirs, durable.Off, t.Output())
	files.valuesSwept.Store(new(time.Now()))
	s := serve(t, files)
	must(t, s.simple.MakeBucket())
	s.setVersioning("Enabled")
	return s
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

func TestTheSweepKeepsEachValueThatIsNamedOrRecent(t *testing.T) {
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
		kept["recent"] = unused + "-recent"
		must(t, os.WriteFile(kept["recent"], nil, 0o600))

		s.files.removeUnusedValues(t.Context())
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
	values, err := filepath.Glob(dirs.largeValues() + "/*")
	must(t, err)
	for _, value := range values {
		s.age(value)
	}
	s = startServer(t, dirs)
	if len(values) != 4 {
		t.Fatalf("the values are %q", values)
	}
	wait.Until(t, "only the shared tags and metadata remain", func() bool {
		left, _ := os.ReadDir(dirs.largeValues())
		return len(left) == 2
	})
	s.want("kept", "", want)
}

func TestTheSweepRunsDaily(t *testing.T) {
	s := startSweepable(t, newLayout(t, withXattrs))
	value := s.addUnusedValue()
	for _, elapsed := range []time.Duration{23 * time.Hour, day} {
		s.files.valuesSwept.Store(new(time.Now().Add(-elapsed)))
		s.files.ExpireUploads(t.Context(), time.Time{})
		if exists(value) != (elapsed < day) {
			t.Errorf("after %v, the value exists: %v", elapsed, exists(value))
		}
	}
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
	sweeper := &Backend{dirs: b.dirs, log: b.log, claim: b.claim, store: hookedStore{b.store, beforeRead}}
	sweeper.removeUnusedValues(s.ctx)
}

func TestNoWriteDuringTheSweepLosesAValue(t *testing.T) {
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
		"a write that reuses the value": func(s *server) (string, func()) {
			large := attributes{metadataAttribute: []byte(strings.Repeat("m", 1000))}
			must(s.t, s.files.storeAttributes(object, large))
			must(s.t, s.files.store.remove(object, metadataAttribute))
			value := filepath.Join(s.files.dirs.largeValues(), fmt.Sprintf("%x", sha256.Sum256(large[metadataAttribute])))
			return s.age(value), func() { must(s.t, s.files.storeAttributes(object, large)) }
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

func TestTheSweepRemovesNothingUnlessItHasReadEverything(t *testing.T) {
	moveAway := func(t *testing.T, dir string) {
		must(t, os.Rename(dir, dir+"-away"))
		must(t, os.Mkdir(dir, 0o700))
	}
	for name, obstruct := range map[string]func(*testing.T, layout){
		"a bucket is not mounted":      func(t *testing.T, dirs layout) { must(t, os.Mkdir(dirs.objects+"/photos", 0o700)) },
		"the objects are not mounted":  func(t *testing.T, dirs layout) { moveAway(t, dirs.objects) },
		"the versions are not mounted": func(t *testing.T, dirs layout) { moveAway(t, dirs.versions()) },
		"versions are behind a link":   func(t *testing.T, dirs layout) { must(t, os.Symlink(t.TempDir(), dirs.versions()+"/photos")) },
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withXattrs)
			s := startSweepable(t, dirs)
			value := s.addUnusedValue()
			obstruct(t, dirs)
			s.files.removeUnusedValues(t.Context())
			if !exists(value) {
				t.Error("the value is removed")
			}
		})
	}
}
