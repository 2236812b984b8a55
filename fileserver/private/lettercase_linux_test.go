package private

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func startIgnoringCase(t *testing.T) *server {
	dir := t.TempDir()
	servertest.MountIgnoringCase(t, dir)
	s := serve(t, openIn(t, layout{dir + "/s3", dir + "/backend"}, durable.Off, io.Discard))
	must(t, s.simple.MakeBucket())
	return s
}

func TestAnotherSpellingReachesNoObject(t *testing.T) {
	s := startIgnoringCase(t)
	keys := []string{"embargo/a", "empty/", "report.txt"}
	must(t, s.simple.Put("empty/", ""))
	must(t, s.simple.Put("report.txt", "first"))
	must(t, s.simple.Put("embargo/a", "secret"))
	for _, other := range []string{"Report.txt", "Embargo/a", "embargo/A", "Empty/"} {
		s.want(other, "", "NoSuchKey")
		s.simple.WantCode(s.simple.Put(other, ""), "KeyConflict")
		s.simple.WantCode(s.simple.Copy("copy", other), "NoSuchKey")
		must(t, s.simple.Delete(other))
	}
	s.simple.WantCode(s.simple.Put("Embargo/new", ""), "KeyConflict")
	s.simple.WantCode(s.putMultipart("Report.txt", "second", "", ""), "KeyConflict")
	page, err := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket, Prefix: new("Embargo/")})
	if err != nil || len(page.Contents) > 0 || s.simple.List("") != strings.Join(keys, " ") {
		t.Errorf("%v, %v; the bucket has %s", page.Contents, err, s.simple.List(""))
	}
	s.simple.Want("report.txt", "first")

	must(t, s.simple.Delete("report.txt"))
	must(t, s.simple.Put("REPORT.txt", "respelled"))
	s.simple.Want("REPORT.txt", "respelled")
	s.want("report.txt", "", "NoSuchKey")
}

func TestOneOfTwoConcurrentSpellingsIsStored(t *testing.T) {
	s := startIgnoringCase(t)
	for n := range 30 {
		keys, errs := []string{fmt.Sprint("a", n, "/x"), fmt.Sprint("A", n, "/y")}, make([]error, 2)
		var writes sync.WaitGroup
		for i, key := range keys {
			writes.Go(func() { errs[i] = s.simple.Put(key, key) })
		}
		writes.Wait()
		if files, err := os.ReadDir(fmt.Sprint("bucket/a", n)); (errs[0] == nil) == (errs[1] == nil) || len(files) != 1 {
			t.Fatalf("%v; the folder has %v, %v", errs, files, err)
		}
	}
}

func TestOtherDisksStoreBothSpellings(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	must(t, s.simple.Put("a/b", "lower"))
	must(t, s.simple.Put("A/b", "upper"))
	s.simple.Want("a/b", "lower")
}
