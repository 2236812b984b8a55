//go:build linux

package shared

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"
)

func TestABareUploadLeavesTheFolderOfAnotherOwner(t *testing.T) {
	s := startSite(t, t.TempDir(), openAsRoot)
	for key, mode := range map[string]uint32{"users/": 0o755, "homes/": 0o711, "private/": 0o700, "scratch/": 0o1777} {
		must(t, os.MkdirAll(s.path(key, "inner"), 0o755))
		must(t, unix.Chmod(s.path(key), mode))
		must(t, os.Chtimes(s.path(key), time.Time{}, time.Unix(1, 0)))
		var before, after unix.Stat_t
		must(t, unix.Stat(s.path(key), &before))
		must(t, s.Put(key, ""))
		must(t, unix.Stat(s.path(key), &after))
		if before != after {
			t.Errorf("%s has changed from %+v to %+v", key, before, after)
		}
		for _, in := range []s3.PutObjectInput{
			{Metadata: map[string]string{"a": "b"}}, {Tagging: new("a=b")}, {CacheControl: new("no-cache")}, {IfNoneMatch: new("*")},
		} {
			in.Bucket, in.Key = s.Bucket, &key
			_, err := s.PutObject(t.Context(), &in)
			s.WantCode(err, "AccessDenied")
		}
	}
	for _, key := range []string{"users/missing/", "private/missing/", "private/inner/"} {
		s.WantCode(s.Put(key, ""), "AccessDenied")
	}
	must(t, s.Put("scratch/own/", ""))
	s.wantKeys("", "scratch/own/")
}

func withFolderObjects(open func(*testing.T, Config) *server) func(*testing.T, Config) *server {
	return withSnapshots(func(t *testing.T, config Config) *server {
		config.FolderObjects = true
		return open(t, config)
	})
}

// copyInShell creates folders that have the file "part".
func (s *site) copyInShell(folders ...string) {
	for _, dir := range folders {
		must(s.T, os.MkdirAll(s.path(dir), 0o755))
		must(s.T, os.WriteFile(s.path(dir, "part"), nil, 0o644))
	}
}

func TestFoldersThatOutlastTheirContentAreObjects(t *testing.T) {
	s := startSite(t, t.TempDir(), withFolderObjects(openWithoutRoot))
	s.copyInShell("copied", ".snap")
	for _, key := range []string{"adopted/a", "implied/a", "uploaded/"} {
		must(t, s.Put(key, ""))
	}
	must(t, os.Chmod(s.path("adopted"), 0o701))
	s.wantKeys("", "adopted/ adopted/a copied/ copied/part implied/a uploaded/")
	s.wantPage("", "adopted/a copied/part implied/a uploaded/", false, measuring)
	s.Want("copied/", "")
	s.Want("copied", "NoSuchKey")
	s.Want("implied/", "NoSuchKey")
	s.Want(".snap/", "AccessDenied")
	_, err := s.PutObject(t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new("copied/"), IfNoneMatch: new("*")})
	s.WantCode(err, "PreconditionFailed")
	must(t, s.Copy("renamed/", "copied/"))
	for _, key := range []string{"adopted/a", "adopted/", "copied/part", "implied/a"} {
		must(t, s.Delete(key))
	}
	s.wantKeys("/", "copied/ renamed/ uploaded/")
}

func TestDeletingAllListedKeysRemovesAFolderFromAShell(t *testing.T) {
	s := startSite(t, t.TempDir(), withFolderObjects(openWithoutRoot))
	for round := range 30 {
		s.copyInShell(fmt.Sprint(round, "/p=0"), fmt.Sprint(round, "/p=1"))
		var deletions sync.WaitGroup
		for key := range strings.FieldsSeq(s.List("")) {
			deletions.Go(func() { s.WantCode(s.Delete(key), "") })
			if round == 0 { // in the order of the listing
				deletions.Wait()
			}
		}
		deletions.Wait()
		s.wantKeys("/", "")
	}
}

func TestOnlyACallerWhoCouldRemoveAFolderDeletesItsObject(t *testing.T) {
	s := startSite(t, t.TempDir(), withFolderObjects(openAsRoot))
	s.copyInShell("users/alice")
	must(t, os.Chown(s.path("users/alice"), alice, users))
	s.WantCode(s.Delete("users/alice/"), "AccessDenied")
	s.WantCode(s.Delete("users/"), "AccessDenied")
	s.wantKeys("", "users/ users/alice/ users/alice/part")
}

func TestByDefaultAFolderFromAShellIsNoObjectAndStays(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.copyInShell("copied")
	s.wantKeys("", "copied/part")
	must(t, s.Put("copied/", ""))
	must(t, s.Delete("copied/"))
	must(t, s.Delete("copied/part"))
	s.wantKeys("/", "copied/")
}
