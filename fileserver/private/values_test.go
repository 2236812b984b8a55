package private

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func TestAListingShowsTheKindOfEachChecksum(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: new("a"), Body: strings.NewReader("x"), ChecksumAlgorithm: types.ChecksumAlgorithmSha256})
	must(t, err)
	must(t, s.putMultipart("b", "x", "", ""))
	must(t, os.WriteFile("bucket/c", nil, 0o600))
	list, err := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket})
	must(t, err)
	for i, want := range []string{"[SHA256]FULL_OBJECT", "[CRC64NVME]FULL_OBJECT", "[]"} {
		if got := fmt.Sprint(list.Contents[i].ChecksumAlgorithm, list.Contents[i].ChecksumType); got != want {
			t.Errorf("%s has %s, want %s", *list.Contents[i].Key, got, want)
		}
	}
}

// FuzzAttributes reads a file whose attributes are damaged. What decodes as a checksum keeps its kind when it is stored again.
func FuzzAttributes(f *testing.F) {
	for _, seed := range []string{"", "null", `{"Algorithm":"SHA1","Type":"`, `{"Type":"COMPOSITE","CRC32":"AAAAAA==-2"}`, `{"Mode":"COMPLIANCE"}`} {
		f.Add([]byte(seed))
	}
	info, err := os.Stat(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		damaged := &file{slot: slot{info: info}, attributes: attributes{}}
		for _, name := range slices.Concat(uploadAttributes, []string{checksumsAttribute, partsAttribute, versionIDAttribute, replacedAttribute}) {
			damaged.attributes[name] = value
		}
		damaged.attributes.decodeDescription()
		damaged.origin()
		damaged.replaced()
		sum, stored := damaged.attributes.checksum(), attributes{}
		stored[checksumsAttribute] = sum.Stored()
		if got := stored.checksum(); got.Algorithm != sum.Algorithm {
			t.Errorf("%q has the algorithm %q, and then %q", value, sum.Algorithm, got.Algorithm)
		}
	})
}
