package fileserver

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/fileserver/internal/multipart"
)

func TestTheListOfACompletionParsesToItsParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []multipart.Listed
		d := newDocument("CompleteMultipartUpload")
		for _, number := range rapid.SliceOfN(rapid.Int32Range(0, 5), 0, 3).Draw(t, "numbers") {
			p := multipart.Listed{Number: number, ETag: rapid.StringMatching(`["<&a-f]*`).Draw(t, "etag"), Checksum: rapid.StringMatching(`[a+/=]*`).Draw(t, "sum")}
			d.nest("Part", func() {
				d.addOptional("ChecksumCRC32", p.Checksum)
				d.add("ETag", p.ETag)
				d.addInt("PartNumber", int64(number))
			})
			want = append(want, p)
		}
		got, err := parseParts(d.finish())
		if isValid := isAscending(want); (err == nil) != isValid || isValid && !slices.Equal(got, want) {
			t.Fatalf("%s has the parts %v, %v", d.text, got, err)
		}
	})
}

func isAscending(parts []multipart.Listed) bool {
	var previous int32
	for _, p := range parts {
		if p.Number <= previous {
			return false
		}
		previous = p.Number
	}
	return len(parts) > 0
}

func FuzzParts(f *testing.F) {
	for _, number := range []string{"1", "-1", "2147483648"} {
		f.Add(fmt.Appendf(nil, "<a><Part><PartNumber>%s</PartNumber><ETag/></Part></a>", number))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		if parts, err := parseParts(document); err == nil && !isAscending(parts) {
			t.Errorf("%q has the parts %v", document, parts)
		}
	})
}
