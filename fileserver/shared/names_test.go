//go:build linux

package shared

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/tier"
)

func (s *site) touch(keys ...string) {
	for _, key := range keys {
		must(s.T, os.MkdirAll(filepath.Dir(s.path(key)), 0o755))
		must(s.T, os.WriteFile(s.path(key), nil, 0o644))
	}
}

// readPage returns the keys and common prefixes of the next page in order, and advances in.
func readPage(c *servertest.Client, in *s3.ListObjectsV2Input) (keys []string) {
	c.T.Helper()
	out, err := c.ListObjectsV2(c.T.Context(), in)
	must(c.T, err)
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
	}
	for _, p := range out.CommonPrefixes {
		keys = append(keys, *p.Prefix)
	}
	in.ContinuationToken = out.NextContinuationToken
	slices.Sort(keys)
	return keys
}

func numberedKeys(count int) (keys []string) {
	for n := range count {
		keys = append(keys, fmt.Sprintf("large/%05d", n))
	}
	return keys
}

func TestCachedNamesGrantNoAccess(t *testing.T) {
	s := startSite(t, newTree(t), openAsRoot)
	s.touch(numberedKeys(1500)...)
	in := &s3.ListObjectsV2Input{Bucket: s.Bucket, Prefix: new("large/")}
	readPage(s.Client, in)
	must(t, os.Chmod(s.path("large"), 0o711))
	_, err := s.ListObjectsV2(t.Context(), in)
	s.WantCode(err, "AccessDenied")
}

func TestTheTokensOfEarlierReleasesContinueAListing(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.touch("a", "b", "c")
	in := &s3.ListObjectsV2Input{Bucket: s.Bucket, ContinuationToken: new(base64.RawURLEncoding.EncodeToString([]byte("a"))), MaxKeys: new(int32(1))}
	got := readPage(s.Client, in)
	after, err := base64.RawURLEncoding.DecodeString(*in.ContinuationToken)
	if !slices.Equal(got, []string{"b"}) || err != nil || string(after) < "b" || string(after) >= "b\x01" {
		t.Errorf("the page has %q, and an earlier release would continue after %q: %v", got, after, err)
	}
}

// listNaively is the definition of a listing.
func listNaively(keys []string, prefix, delimiter, after string) []string {
	found := map[string]bool{}
	for _, key := range keys {
		rest, hasPrefix := strings.CutPrefix(key, prefix)
		if before, _, isCommon := strings.Cut(rest, delimiter); isCommon && delimiter != "" {
			key = prefix + before + delimiter
		}
		if hasPrefix && key > after {
			found[key] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func TestListingsMatchTheirDefinitionWithAnyWindow(t *testing.T) {
	tier.CI(t)
	random := rand.New(rand.NewPCG(1, 0))
	word := func() (text string) {
		for range 1 + random.IntN(2) {
			text += string("ab-0"[random.IntN(4)])
		}
		return text
	}
	keys := numberedKeys(1100)
	for range 150 {
		keys = append(keys, word()+"f", word()+"/"+word()+"f", word()+"/"+word()+"/f")
	}
	for _, windowBytes := range []int{100, 5000, 0} {
		s := startSite(t, t.TempDir(), func(t *testing.T, config Config) *server {
			files := openWithoutRoot(t, config)
			files.names.WindowBytes = windowBytes
			return files
		})
		s.touch(keys...)
		start := func() string {
			key := keys[random.IntN(len(keys))]
			return key[:random.IntN(len(key)+1)]
		}
		for range 25 {
			prefix, delimiter, after := start(), []string{"", "/", "-"}[random.IntN(3)], start()
			in := &s3.ListObjectsV2Input{Bucket: s.Bucket, Prefix: &prefix, Delimiter: &delimiter, StartAfter: &after, MaxKeys: new(int32(20 + random.IntN(200)))}
			got := readPage(s.Client, in)
			for in.ContinuationToken != nil {
				got = append(got, readPage(s.Client, in)...)
			}
			if want := listNaively(keys, prefix, delimiter, after); !slices.Equal(got, want) {
				t.Fatalf("window %d, prefix %q, delimiter %q, after %q: %d keys, want %d", windowBytes, prefix, delimiter, after, len(got), len(want))
			}
		}
		s.stop()
	}
}

func TestANameThatXMLWouldChangeIsOmittedWithoutEncoding(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.touch("out\x1b[A", "plain")
	s.wantPage("", "plain", true)
}
