//go:build amd64 || arm64

package private

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

func TestNoFailedCallOfAStartRemovesALock(t *testing.T) {
	for name, row := range map[string]struct {
		store          string
		hasOnlyObjects bool
	}{
		withXattrs:                       {withXattrs, false},
		withoutXattrs:                    {withoutXattrs, false},
		"the first start beside objects": {withXattrs, true},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, row.store)
			s := startLocked(t, dirs)
			id := s.put("a", "content", "")
			bucket, err := s.files.loadSettings(inBucket(""))
			must(t, err)
			proof := dirs.historyFile("bucket", bucket.historyID).path()
			s.stop()
			reset := func() {
				if row.hasOnlyObjects {
					must(t, os.RemoveAll(dirs.metadata))
					must(t, os.MkdirAll(filepath.Dir(proof), 0o700))
					must(t, os.WriteFile(proof, nil, 0o600))
				}
			}
			reset()
			failEachCall(t, fileCalls, func() error { return tryStart(dirs) }, func(n int, err error) {
				defer reset()
				if errors.Is(err, ErrLostAttributes) {
					t.Fatalf("call %d: %v", n, err)
				}
				files := openIn(t, dirs, durable.Off, t.Output())
				defer files.Shutdown()
				if err := files.deleteObject(&call.Deletion{Bucket: "bucket", Key: "a", Version: id}, true); err != errLocked {
					t.Fatalf("after call %d has failed, the deletion of a locked version returns %v", n, err)
				}
			})
		})
	}
}

// mergePlainCopy returns an installation with objects that have lost their attributes, as only their witness shows.
func mergePlainCopy(t *testing.T) layout {
	from, to := newLayout(t, withXattrs), newLayout(t, withXattrs)
	startLocked(t, from).stop()
	must(t, tryStart(to))
	must(t, os.CopyFS(to.objects, os.DirFS(from.objects)))
	return to
}

func TestNoFailedCallOfAStartHidesLostAttributes(t *testing.T) {
	dirs := mergePlainCopy(t)
	failEachCall(t, fileCalls, func() error { return tryStart(dirs) }, func(n int, err error) {
		if err == nil {
			t.Fatalf("the server starts if call %d fails", n)
		}
	})
}

func TestAnUnreadableWitnessIsKept(t *testing.T) {
	dirs := mergePlainCopy(t)
	witnesses, err := filepath.Glob(filepath.Join(dirs.objects, lockDir, witnessPrefix+"*"))
	must(t, err)
	for _, name := range witnesses {
		must(t, os.Chmod(name, 0))
	}
	must(t, withoutCapabilities(func() error { return tryStart(dirs) }))
	for _, name := range witnesses {
		must(t, os.Chmod(name, 0o600))
	}
	if err := tryStart(dirs); !errors.Is(err, ErrLostAttributes) {
		t.Errorf("the start returned %v", err)
	}
}

// recordingStore has the names of the attributes that it has received.
type recordingStore struct {
	attributeStore
	Names []string
}

func (s *recordingStore) set(at location, name string, _ []byte) error {
	s.Names = append(s.Names, at.path()+" "+name)
	return nil
}

func TestNoFailedStatChangesTheMigration(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	extractLegacyData(t, dirs, true)
	wantAllOrError(t, "the migration", statCalls, func() (any, error) {
		store := new(recordingStore)
		return store, copyLegacyAttributes(dirs, store)
	})
}

// wantAllOrError fails each call of a request, which must then have its usual result or return that error.
func wantAllOrError(t *testing.T, name string, calls []uint32, request func() (any, error)) {
	t.Helper()
	describe := func(result any, err error) string {
		if err != nil {
			return err.Error()
		}
		text, _ := json.Marshal(result)
		return string(text)
	}
	usual := describe(request())
	var result any
	failEachCall(t, calls, func() (err error) {
		result, err = request()
		return err
	}, func(n int, err error) {
		if got := describe(result, err); got != usual && !errors.Is(err, syscall.EIO) {
			t.Errorf("%s, if call %d fails: %.300s, want %.300s", name, n, got, usual)
		}
	})
}

func TestNoFailedCallGivesAPartOfTheTruth(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startVersioned(t, dirs)
		s.put("d/a", "one", "")
		marker := s.put("d/a", "two", "")
		open, completed := s.simple.Begin("open").SendAll("one", "two"), s.simple.Begin("completed").SendAll("one")
		must(t, completed.Complete(1))
		must(t, os.Symlink(t.TempDir(), "bucket/link"))
		makeZFSControl(t, "bucket/.zfs")
		b := s.files
		for name, request := range map[string]func() (any, error){
			"ListBuckets":                     func() (any, error) { return b.ListBuckets(nil) },
			"ListObjectsV2":                   func() (any, error) { return b.listDirectly(listing.Query{}) },
			"ListObjectsV2 with a delimiter":  func() (any, error) { return b.listDirectly(listing.Query{Delimiter: "/"}) },
			"ListObjectVersions within a key": func() (any, error) { return b.listDirectly(listing.Query{After: "d/a", IsMarker: true}, marker) },
			"ListMultipartUploads":            func() (any, error) { return b.ListUploads(requestFor(""), "") },
			"ListParts": func() (any, error) {
				parts, err := b.OpenParts(&call.Request{Bucket: "bucket", Key: open.Key, Upload: open.ID})
				if err != nil {
					return nil, err
				}
				part, _, err := parts.Load(2)
				return part, err
			},
			"a repeated completion": func() (any, error) {
				o, err := b.CompleteUpload(requestFor(completed.Key), &multipart.Completion{Upload: completed.ID, Parts: []multipart.Listed{{Number: 1, ETag: completed.ETags[1]}}})
				if err != nil {
					return nil, err
				}
				return []any{o.ETag, o.Version, o.Checksum}, nil
			},
			"a symbolic link": func() (any, error) { return nil, b.CheckRequest(requestFor("link/a")) },
			"a snapshot":      func() (any, error) { return nil, b.CheckRequest(requestFor(".zfs/a")) },
		} {
			wantAllOrError(t, name, fileCalls, request)
		}
	})
}

func TestAFailedStatIsNoConflict(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	b := s.files
	put := func(key string) error {
		body := payload.Body{Reader: strings.NewReader("")}
		_, err := b.put(inBucket(key), attributes{}, body, condition.Write{})
		return err
	}
	create := func() error {
		return b.CreateBucket(&call.Request{Bucket: "other"}, call.Bucket{})
	}
	for name, write := range map[string]func() error{
		"a new bucket":            create,
		"a key below an object":   func() error { return put("a/b/c") },
		"the folder of an object": func() error { return put("a/") },
	} {
		reset := func() {
			must(t, errors.Join(os.RemoveAll("other"), os.RemoveAll("bucket/a"), os.RemoveAll("bucket/a"+asideSuffix)))
			s.put("a", "content", "")
		}
		reset()
		failEachCall(t, statCalls, write, func(n int, err error) {
			if err != nil && !errors.Is(err, syscall.EIO) {
				t.Errorf("%s, if stat %d fails: %v", name, n, err)
			}
			s.want("a", "", "content [] map[]")
			reset()
		})
	}
}

func TestNoFailedStatRemovesAPreparedFolder(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	must(t, os.Mkdir("bucket/inbox", 0o700))
	must(t, os.Chmod("bucket/inbox", fs.ModeSetgid|0o770))
	s.put("inbox/a", "content", "")
	failEachCall(t, statCalls, func() error {
		return s.files.deleteObject(&call.Deletion{Bucket: "bucket", Key: "inbox/a"}, false)
	}, func(n int, _ error) {
		if !exists("bucket/inbox") {
			t.Fatalf("the folder is removed if stat %d fails", n)
		}
		s.put("inbox/a", "content", "")
	})
}
