//go:build linux

package shared

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// startIgnoringCase serves the bucket share, and mounts a file system that ignores letter case at a path that begins with the bucket.
func startIgnoringCase(t *testing.T, mountPoint string) (*site, *servertest.Client) {
	servertest.RequireRoot(t)
	root := newTree(t, "projects/"+mountPoint)
	servertest.MountIgnoringCase(t, root+"/projects/"+mountPoint)
	s := startMapped(t, root, "", openWithoutRoot)
	return s, s.In("share")
}

func TestAnotherSpellingReachesNoFile(t *testing.T) {
	for name, row := range map[string]struct {
		folder   string
		isProbed bool
	}{
		"before the probe":          {"", false},
		"after the probe":           {"", true},
		"in a mount below a bucket": {"smb/", true},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := startIgnoringCase(t, "share/"+row.folder)
			dir := s.server.Dir + "/share/" + row.folder
			must(t, os.Mkdir(dir+"embargo", 0o755))
			for _, name := range []string{"embargo/a", "report.txt", "отчет"} {
				must(t, os.WriteFile(dir+name, []byte("secret"), 0o644))
			}
			must(t, c.Put(row.folder+"empty/", ""))
			if row.isProbed {
				must(t, s.server.volumeOf("share").caseProbe.Test())
			}
			before := c.List("")
			for _, other := range []string{"Report.txt", "Embargo/a", "embargo/A", "Empty/", "Отчет"} {
				wantUnreachable(t, c, row.folder+other)
			}
			c.WantCode(c.Put(row.folder+"Embargo/new", ""), "KeyConflict")
			page, err := c.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: c.Bucket, Prefix: new(row.folder + "Embargo/")})
			if err != nil || len(page.Contents) > 0 || c.List("") != before {
				t.Errorf("%v, %v; the bucket has %s, and had %s", page, err, c.List(""), before)
			}
			for _, name := range []string{"embargo/a", "report.txt", "отчет"} {
				c.Want(row.folder+name, "secret")
			}

			must(t, c.Delete(row.folder+"report.txt"))
			must(t, c.Put(row.folder+"REPORT.txt", "respelled"))
			wantUnreachable(t, c, row.folder+"report.txt")
			c.Want(row.folder+"REPORT.txt", "respelled")
		})
	}
}

func wantUnreachable(t *testing.T, c *servertest.Client, key string) {
	t.Helper()
	_, _, err := c.Read(key, nil)
	c.WantCode(err, "NoSuchKey")
	c.WantCode(c.Copy("copy", key), "NoSuchKey")
	_, err = c.DeleteObjectTagging(t.Context(), &s3.DeleteObjectTaggingInput{Bucket: c.Bucket, Key: &key})
	c.WantCode(err, "NoSuchKey")
	c.WantCode(c.Put(key, ""), "KeyConflict")
	if !strings.HasSuffix(key, "/") { // a failed condition would reveal the ETag
		_, err = c.PutObject(t.Context(), &s3.PutObjectInput{Bucket: c.Bucket, Key: &key, IfMatch: new(`"guess"`)})
		c.WantCode(err, "KeyConflict")
	}
	must(t, c.Delete(key))
}

func TestOneOfTwoConcurrentSpellingsIsStored(t *testing.T) {
	_, c := startIgnoringCase(t, "share")
	for n := range 10 {
		for _, keys := range [][]string{{fmt.Sprint("a", n, "/x"), fmt.Sprint("A", n, "/y")}, {fmt.Sprint("b", n), fmt.Sprint("B", n)}} {
			errs := make([]error, 2)
			var writes sync.WaitGroup
			for i, key := range keys {
				writes.Go(func() { errs[i] = c.Put(key, key) })
			}
			writes.Wait()
			if (errs[0] == nil) == (errs[1] == nil) {
				t.Fatalf("%q: %v", keys, errs)
			}
		}
	}
}

func TestOnlyANameWithALetterShowsThatCaseMatters(t *testing.T) {
	root := newTree(t, "projects", "far/2026")
	s := startMapped(t, root, "scans ROOT/far", openWithoutRoot)
	v := s.server.volumeOf("scans")
	must(t, v.caseProbe.Test())
	if rule := v.caseRule.Load(); rule != nil {
		t.Errorf("the probe has found %+v", rule)
	}
	for _, key := range []string{"a/b", "A/b", "c", "я", "Я"} {
		must(t, s.In("scans").Put(key, key))
	}
	s.In("scans").Want("a/b", "a/b")
	s.In("scans").Want("я", "я")
	must(t, v.caseProbe.Test())
	if rule := v.caseRule.Load(); rule == nil || rule.isIgnored {
		t.Errorf("the probe has found %+v", rule)
	}
}

// Only a listing can verify a name without an ASCII letter before the probe.
func TestASpellingIsVerifiedAsTheOwnerOfItsFolder(t *testing.T) {
	s := startSite(t, newTree(t), openAsRoot)
	for folder, owner := range map[string]int{"of-bob": bob, "of-root": 0} {
		must(t, os.Mkdir(s.path(folder), 0o711))
		must(t, os.Chown(s.path(folder), owner, 0))
		for _, name := range []string{"я", "a", "1"} {
			must(t, os.WriteFile(s.path(folder, name), []byte("x"), 0o644))
		}
	}
	for _, key := range []string{"of-bob/я", "of-root/a", "of-root/1"} {
		s.Want(key, "x")
	}
	_, _, err := s.Read("of-root/я", nil)
	s.WantCode(err, "AccessDenied")
	must(t, s.server.topVolume.caseProbe.Test())
	s.Want("of-root/я", "x")
}
