package private

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func verify(t *testing.T, dirs layout) (v *Verifier, reports []string, err error) {
	v = &Verifier{Report: func(verdict Verdict, subject string, cause error) {
		t.Log(subject, cause)
		reports = append(reports, fmt.Sprintf("%v: %s", verdict, subject))
	}}
	err = v.Run(Config{Objects: dirs.objects, Metadata: dirs.metadata})
	slices.Sort(reports)
	return v, reports, err
}

func listChangeTimes(t *testing.T, dirs layout) (all []string) {
	must(t, filepath.WalkDir(filepath.Dir(dirs.objects), func(path string, _ fs.DirEntry, _ error) error {
		var stat unix.Stat_t
		err := unix.Lstat(path, &stat)
		all = append(all, fmt.Sprint(path, stat.Ctim))
		return err
	}))
	return all
}

func wantVerdicts(t *testing.T, dirs layout, intact int64, want ...string) {
	t.Helper()
	before := listChangeTimes(t, dirs)
	v, got, err := verify(t, dirs)
	must(t, err)
	if v.Counts[Intact].Load() != intact || !slices.Equal(got, want) {
		t.Errorf("got %d intact and %q, want %d and %q", v.Counts[Intact].Load(), got, intact, want)
	}
	if !slices.Equal(before, listChangeTimes(t, dirs)) {
		t.Error("the directory has changed")
	}
}

func TestVerifyNamesEachDamagedVersion(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startVersioned(t, dirs)
		old, aside := s.put("a", "old", ""), s.put("a", "aside", "")
		deleted := s.put("a/b", "deleted", "")
		s.remove("a/b", "")
		s.put("folder/", "", "")
		s.put("empty", "", "")
		s.simple.Begin("unfinished").SendAll("part")
		must(t, s.simple.Begin("parts").SendAll(servertest.Random(1, 5<<20), "end").Complete(1, 2))
		parts, _ := s.versions("parts")
		wantVerdicts(t, dirs, 5)
		for _, row := range []struct{ key, id, path string }{
			{"a", aside, "bucket/a" + asideSuffix},
			{"a", old, dirs.versionsOf(inBucket("a")).child(old).path()},
			{"a/b", deleted, dirs.versionsOf(inBucket("a/b")).child(deleted).path()},
			{"parts", parts[0], "bucket/parts"},
		} {
			stored, err := os.ReadFile(row.path)
			must(t, err)
			content := string(stored)
			for _, wrong := range []string{"!" + content[1:], content[:len(content)-1] + "!", content + "!", ""} {
				damage(t, row.path, wrong)
				wantVerdicts(t, dirs, 4, fmt.Sprintf("damaged: bucket bucket, key %q, version %s", row.key, row.id))
			}
			damage(t, row.path, content)
		}
		must(t, os.Truncate("bucket/parts", 0)) // which also changes the time
		wantVerdicts(t, dirs, 4, `damaged: bucket bucket, key "parts", version `+parts[0])
	})
}

func TestVerifyCountsNothingAsIntactThatItCannotCompare(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithBucket(t, dirs)
	s.put("edited", "content", "")
	for _, key := range []string{"edited", "new"} {
		must(t, os.WriteFile("bucket/"+key, []byte("from a shell"), 0o600))
	}
	must(t, unix.Mkfifo("bucket/fifo", 0o600))
	for _, key := range []string{"bare", "intact", "wrong"} {
		must(t, s.simple.Begin(key).SendAll("content").Complete(1))
		must(t, s.files.store.remove(inBucket(key), partsAttribute))
	}
	must(t, s.files.store.remove(inBucket("bare"), checksumsAttribute))
	damage(t, "bucket/wrong", "CONTENT")
	s.put("large", "content", "")
	must(t, s.files.WriteTags(requestFor("large"), map[string]string{"a": strings.Repeat("a", maxInlineValue)}))
	must(t, os.RemoveAll(dirs.largeValues()))
	line := func(v Verdict, key string) string {
		return fmt.Sprintf("%v: bucket bucket, key %q, version null", v, key)
	}
	wantVerdicts(t, dirs, 1, line(Damaged, "large"), line(Damaged, "wrong"), line(Unchecked, "bare"), line(Unchecked, "edited"), line(Unchecked, "new"))
}

func TestTheDirectoriesOfReleasesAreIntact(t *testing.T) {
	for _, archive := range []string{legacyArchive, copiedVersions} {
		dirs := newLayout(t, withXattrs)
		extractArchive(t, archive, dirs, true)
		startServer(t, dirs).stop()
		if v, reports, err := verify(t, dirs); err != nil || len(reports) > 0 || v.Counts[Intact].Load() < 8 {
			t.Errorf("%s: %d intact, %q, %v", archive, v.Counts[Intact].Load(), reports, err)
		}
	}
}

// racingStore runs a write once, between the reading of the stamp and that of the ETag.
type racingStore struct {
	attributeStore
	write, undo func()
}

func (s *racingStore) loadAll(at location, names ...string) (attributes, error) {
	all, err := s.attributeStore.loadAll(at, names...)
	if s.write != nil {
		s.write()
		s.write = nil
		after, _ := s.attributeStore.loadAll(at)
		all[etagAttribute] = after[etagAttribute]
		s.undo()
	}
	return all, err
}

func TestAConcurrentWriteIsNoDamage(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startVersioned(t, dirs)
		var id string
		for key, race := range map[string]*racingStore{
			"replaced": {write: func() { s.put("replaced", "two", "") }, undo: func() {}},
			"restored": {write: func() { id = s.put("restored", "two", "") }, undo: func() { s.remove("restored", id) }},
			"deleted":  {write: func() { s.remove("deleted", "") }, undo: func() {}},
			"removed":  {write: func() { s.remove("removed", id) }, undo: func() {}},
			"aside":    {write: func() { s.put("aside/b", "two", "") }, undo: func() {}},
		} {
			id = s.put(key, "one", "")
			v := &Verifier{Report: func(verdict Verdict, subject string, cause error) {
				if verdict != Unchecked {
					t.Errorf("%v: %s: %v", verdict, subject, cause)
				}
			}}
			race.attributeStore = s.files.store
			v.files.dirs, v.files.store = dirs, race
			v.verifyKey(inBucket(key))
		}
	})
}

func FuzzOnlyTheUploadedPartsMatchTheirETag(f *testing.F) {
	f.Add([]byte("onetwo"), int64(3), int64(6))
	f.Add([]byte("onetwo!"), int64(3), int64(6))
	f.Add([]byte("one"), int64(-3), int64(1<<62))
	one, two := md5.Sum([]byte("one")), md5.Sum([]byte("two"))
	etag := fmt.Sprintf(`"%x-2"`, md5.Sum(append(one[:], two[:]...)))
	f.Fuzz(func(t *testing.T, content []byte, first, second int64) {
		err := new(Verifier).checkETag(etag, bytes.NewReader(content), []int64{first, second})
		if isRight := string(content) == "onetwo" && first == 3 && second >= 6; isRight != (err == nil) {
			t.Errorf("got %v", err)
		}
	})
}

// forEachFile changes each object and version of a copy.
func forEachFile(t *testing.T, dirs layout, change func(path string, info fs.FileInfo)) {
	for _, root := range []string{dirs.objects, dirs.versions()} {
		must(t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				change(path, info)
			}
			return err
		}))
	}
}

func TestVerifyReadsACopyWithOtherTimes(t *testing.T) {
	for name, retime := range map[string]func(time.Time) time.Time{
		"whole seconds": func(at time.Time) time.Time { return at.Truncate(time.Second) },
		"rounded up":    func(at time.Time) time.Time { return at.Truncate(2 * time.Second).Add(2 * time.Second) },
		"lost":          func(at time.Time) time.Time { return at.Add(time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withXattrs)
			s := startWithBucket(t, dirs)
			s.put("rotten", "content", "")
			must(t, s.files.SetVersioning("bucket", true))
			s.put("sound", "old", "")
			must(t, s.simple.Begin("sound").SendAll("parts").Complete(1))
			forEachFile(t, dirs, func(path string, info fs.FileInfo) { must(t, os.Chtimes(path, time.Time{}, retime(info.ModTime()))) })
			if v, reports, err := verify(t, dirs); err != nil || len(reports) > 0 || v.Counts[Intact].Load() != 3 || v.Retimed != 3 {
				t.Errorf("%d intact, %d of them with other times, %q, %v", v.Counts[Intact].Load(), v.Retimed, reports, err)
			}
			damage(t, "bucket/rotten", "cXntent")
			verdict := Damaged
			if name == "lost" { // which looks like an edit
				verdict = Unchecked
			}
			wantVerdicts(t, dirs, 2, verdict.String()+`: bucket bucket, key "rotten", version null`)
		})
	}
}

func TestVerifyNamesTheFileOfADamagedVersion(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startVersioned(t, dirs)
	old := dirs.versionsOf(inBucket("a")).child(s.put("a", "old", "")).path()
	s.put("a", "new", "")
	paths := []string{filepath.Join(dirs.objects, "bucket/a"), old}
	for _, path := range paths {
		damage(t, path, "bad")
	}
	var causes []string
	v := &Verifier{Report: func(_ Verdict, _ string, cause error) { causes = append(causes, cause.Error()) }}
	must(t, v.Run(Config{Objects: dirs.objects, Metadata: dirs.metadata}))
	if !slices.EqualFunc(causes, paths, func(cause, path string) bool { return strings.HasSuffix(cause, fmt.Sprintf("(file '%s')", path)) }) {
		t.Errorf("got %q, want the files %q", causes, paths)
	}
}

func TestTagsSurviveACopyWithAttributeNamesInLowerCase(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithBucket(t, dirs)
	for _, key := range []string{"replaced", "deleted"} {
		s.put(key, "content", "k=v")
	}
	forEachFile(t, dirs, func(path string, _ fs.FileInfo) {
		names, err := xattrStore{}.listNames(attributeSource{path, -1}, make([]byte, 1<<10))
		must(t, err)
		for _, name := range names {
			value := make([]byte, 1<<10)
			size, err := unix.Getxattr(path, xattrPrefix+name, value)
			must(t, err)
			must(t, unix.Removexattr(path, xattrPrefix+name))
			must(t, unix.Setxattr(path, xattrPrefix+strings.ToLower(name), value[:size], 0))
		}
	})
	s.want("replaced", "", "content [k=v] map[note:k=v]")
	must(t, s.files.WriteTags(requestFor("replaced"), map[string]string{"k": "new"}))
	must(t, s.files.WriteTags(requestFor("deleted"), nil))
	s.want("replaced", "", "content [k=new] map[note:k=v]")
	s.want("deleted", "", "content [] map[note:k=v]")
}
