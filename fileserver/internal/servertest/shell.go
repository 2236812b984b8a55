package servertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// touch creates empty files as a user of a shell does.
func (s *site) touch(keys ...string) {
	for _, key := range keys {
		s.must(os.WriteFile(filepath.Join(s.folder, key), nil, 0o644))
		if s.network != nil {
			s.must(os.Chown(filepath.Join(s.folder, key), s.network.UID, s.network.GID))
		}
	}
}

func (s *site) head(key string) *s3.HeadObjectOutput {
	out, err := s.HeadObject(s.t.Context(), &s3.HeadObjectInput{Bucket: s.Bucket, Key: &key})
	s.must(err)
	return out
}

// testLargeFolders shows by a new file that later pages do not read the folder again.
func testLargeFolders(s *site) {
	s.useOneHost()
	var got, want []string
	for n := range 1100 {
		want = append(want, fmt.Sprintf("%05d", n))
	}
	s.touch(want...)
	for pages := s3.NewListObjectsV2Paginator(s, &s3.ListObjectsV2Input{Bucket: s.Bucket, MaxKeys: new(int32(400))}); pages.HasMorePages(); {
		page, err := pages.NextPage(s.t.Context())
		s.must(err)
		for _, o := range page.Contents {
			got = append(got, *o.Key)
		}
		s.touch("new")
		s.must(s.Delete(want[700]))
	}
	if !slices.Equal(got, slices.Delete(want, 700, 701)) {
		s.t.Errorf("the listing has %d keys, and ends with %s", len(got), got[len(got)-1])
	}
	page, err := s.ListObjectsV2(s.t.Context(), &s3.ListObjectsV2Input{Bucket: s.Bucket, StartAfter: new("9")})
	s.must(err)
	older, err := s.ListObjects(s.t.Context(), &s3.ListObjectsInput{Bucket: s.Bucket, Marker: new("9")})
	s.must(err)
	if len(page.Contents) != 1 || len(older.Contents) != 1 || *older.Contents[0].Owner.ID != AccessKey {
		s.t.Errorf("new listings have %+v and %+v, want the new file", page.Contents, older.Contents)
	}
}

func testContentTypes(s *site) {
	const binary = "application/octet-stream"
	for key, want := range map[string]string{"a.pdf": "application/pdf", "a.b.JPG": "image/jpeg", "a.html": binary, "a.svg": binary, "a.txt.gz": binary, "png": binary} {
		s.touch(key)
		if got := *s.head(key).ContentType; got != want {
			s.t.Errorf("%s has the type %s, want %s", key, got, want)
		}
	}
	_, err := s.PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new("a.pdf"), ContentType: new("text/csv"), Body: strings.NewReader("x")})
	s.must(err)
	if got := *s.head("a.pdf").ContentType; got != "text/csv" {
		s.t.Errorf("the stored type has become %s", got)
	}
}

func testRenewal(s *site) {
	s.touch("a")
	for _, edited := range []time.Time{time.Unix(1e9, 0), time.Unix(11e8, 0)} {
		s.must(os.Chtimes(filepath.Join(s.folder, "a"), edited, edited))
		if got := s.head("a").LastModified; !got.Equal(edited) {
			s.t.Errorf("the date is %v after an edit at %v", got, edited)
		}
		began := time.Now().Truncate(time.Second)
		_, err := s.CopyObject(s.t.Context(), &s3.CopyObjectInput{Bucket: s.Bucket, Key: new("a"), CopySource: new("bucket/a"), MetadataDirective: types.MetadataDirectiveReplace})
		s.must(err)
		if got := s.head("a").LastModified; got.Before(began) {
			s.t.Errorf("the date is %v after a copy at %v", got, began)
		}
	}
}
