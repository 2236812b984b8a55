package private

import (
	"fmt"
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func TestUploadsAndPartsAreListedInPages(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		created, err := s.CreateMultipartUpload(s.ctx, &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: new("a"), ChecksumAlgorithm: types.ChecksumAlgorithmCrc32})
		must(t, err)
		for _, number := range []int32{10, 2, 1} {
			_, err := s.UploadPart(s.ctx, &s3.UploadPartInput{Bucket: s.bucket, Key: new("a"), UploadId: created.UploadId, PartNumber: &number, ChecksumAlgorithm: types.ChecksumAlgorithmCrc32})
			must(t, err)
		}
		var got string
		for pages := s3.NewListPartsPaginator(s.Client, &s3.ListPartsInput{Bucket: s.bucket, Key: new("a"), UploadId: created.UploadId, MaxParts: new(int32(2))}); pages.HasMorePages(); {
			page, err := pages.NextPage(s.ctx)
			must(t, err)
			got += string(page.ChecksumAlgorithm) + ":"
			for _, p := range page.Parts {
				got += fmt.Sprint(*p.PartNumber, ",", aws.ToString(p.ChecksumCRC32), " ")
			}
		}
		if want := "CRC32:1,AAAAAA== 2,AAAAAA== CRC32:10,AAAAAA== "; got != want {
			t.Errorf("the pages are %q, want %q", got, want)
		}

		// A crash can leave these folders.
		must(t, os.MkdirAll(inBucket("nameless").uploads().child(*created.UploadId).path(), 0o700))
		must(t, os.Mkdir(inBucket("a").uploads().child(*created.UploadId+".etag"+inProgressSuffix).path(), 0o700))
		list, err := s.ListMultipartUploads(s.ctx, &s3.ListMultipartUploadsInput{Bucket: s.bucket})
		must(t, err)
		if all := list.Uploads; len(all) != 1 || *all[0].Key != "a" || *all[0].UploadId != *created.UploadId || all[0].ChecksumAlgorithm != "CRC32" {
			t.Errorf("the uploads are %+v", all)
		}
	})
}

func TestBucketsAreListedInPages(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	for _, name := range []string{"app-c", "app-a", "app-b"} {
		must(t, s.simple.In(name).MakeBucket())
	}
	must(t, os.WriteFile("app-file", nil, 0o600))
	var got string
	for pages := s3.NewListBucketsPaginator(s.Client, &s3.ListBucketsInput{Prefix: new("app-"), MaxBuckets: new(int32(2))}); pages.HasMorePages(); {
		page, err := pages.NextPage(s.ctx)
		must(t, err)
		for _, b := range page.Buckets {
			got += *b.Name + " "
		}
		got += "| "
	}
	if want := "app-a app-b | app-c | "; got != want {
		t.Errorf("the pages are %q, want %q", got, want)
	}
}
