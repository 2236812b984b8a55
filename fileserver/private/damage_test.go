package private

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// damage replaces the content of a file as a disk would, without a new time.
func damage(t *testing.T, path, content string) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte(content), 0o600))
	must(t, os.Chtimes(path, time.Time{}, info.ModTime()))
}

func TestAFileWithAWrongSizeIsNotServed(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		log := new(servertest.Log)
		s := serve(t, openIn(t, dirs, durable.Off, log))
		s.simple.ExpectFaults()
		must(t, s.simple.MakeBucket())
		for key, content := range map[string]string{"cut": "con", "empty": "", "grown": "content and more"} {
			s.put(key, "content", "")
			damage(t, "bucket/"+key, content)
			s.want(key, "", "InternalError")
			s.simple.WantCode(s.copy("copy", key), "InternalError")
			s.simple.WantCode(s.putMultipart("copy", "", key, ""), "InternalError")
			head, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: &key})
			must(t, err)
			if *head.ETag != `"9a0364b9e99bb480dd25e1f0284c8555"` || !strings.Contains(s.simple.List(""), key) {
				t.Errorf("%s has the ETag %s, and the listing is %s", key, *head.ETag, s.simple.List(""))
			}
			if !strings.Contains(log.String(), dirs.objects+"/bucket/"+key) || !strings.Contains(log.String(), "`touch`") {
				t.Errorf("the log lacks %s or the remedy: %s", key, log)
			}
		}
		must(t, os.Chtimes("bucket/cut", time.Time{}, time.Now()))
		s.simple.Want("cut", "con")
		s.put("empty", "again", "")
		s.simple.Want("empty", "again")
		s.remove("grown", "")
		s.want("grown", "", "NoSuchKey")
	})
}

func TestAVersionStaysDamagedWhenItIsRetainedAndRestored(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startVersioned(t, dirs)
		s.simple.ExpectFaults()
		for _, key := range []string{"linked", "copied"} {
			id := s.put(key, "content", "")
			damage(t, "bucket/"+key, "con")
			if key == "copied" {
				must(t, os.Link("bucket/"+key, filepath.Join(t.TempDir(), key)))
			}
			newer := s.put(key, "newer", "")
			s.want(key, id, "InternalError")
			s.remove(key, newer)
			s.want(key, "", "InternalError")
		}
	})
}

func TestAWholeCopyVerifiesItsSource(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	s.simple.ExpectFaults()
	for _, algorithm := range []types.ChecksumAlgorithm{"CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"} {
		_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: new("a"), Body: strings.NewReader("content"), ChecksumAlgorithm: algorithm})
		must(t, err)
		must(t, s.copy("copy", "a"))
		damage(t, "bucket/a", "CONTENT")
		_, err = s.CopyObject(s.ctx, &s3.CopyObjectInput{Bucket: s.bucket, Key: new("copy"), CopySource: new("bucket/a"), ChecksumAlgorithm: "SHA1"})
		s.simple.WantCode(err, "InternalError")
		s.simple.WantCode(s.putMultipart("copy", "", "a", ""), "InternalError")
		s.simple.Want("copy", "content")
		must(t, os.Chtimes("bucket/a", time.Time{}, time.Now()))
		must(t, s.copy("copy", "a"))
		s.simple.Want("copy", "CONTENT")
	}
}
