//go:build linux

package shared

import (
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/internal/fileprotocol"
)

// startLinked has the file blobs/1 and the empty folder model.
func startLinked(t *testing.T, open func(*testing.T, Config) *server) *site {
	s := startSite(t, newTree(t, "bucket/model", "other"), func(t *testing.T, config Config) *server {
		config.ReadLinks = true
		return open(t, config)
	})
	must(t, s.Put("blobs/1", "weights"))
	must(t, os.WriteFile(s.path("../other/secret"), []byte("secret"), 0o644))
	return s
}

// wantPage checks the keys with a prefix, and whether the listing is marked incomplete.
func (s *site) wantPage(prefix, want string, wantsIncomplete bool, options ...func(*s3.Options)) {
	s.T.Helper()
	out, err := s.ListObjectsV2(s.T.Context(), &s3.ListObjectsV2Input{Bucket: s.Bucket, Prefix: &prefix}, options...)
	must(s.T, err)
	var keys []string
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
	}
	isIncomplete := awsmiddleware.GetRawResponse(out.ResultMetadata).(*smithyhttp.Response).Header.Get(fileprotocol.IncompleteHeader) != ""
	if got := strings.Join(keys, " "); got != want || isIncomplete != wantsIncomplete {
		s.T.Errorf("%q lists %q, incomplete: %v; want %q, %v", prefix, got, isIncomplete, want, wantsIncomplete)
	}
}

func measuring(o *s3.Options) {
	o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue(fileprotocol.MeasureHeader, "true"))
}

func comparing(o *s3.Options) {
	o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue(fileprotocol.MeasureHeader, "compare"))
}

func TestTheComparisonOfACopyListsTheLinksThatAreObjects(t *testing.T) {
	s := startLinked(t, openWithoutRoot)
	must(t, os.Symlink("../blobs/1", s.path("model/link")))
	must(t, os.Symlink("../missing", s.path("model/dangling")))
	s.wantPage("model/", "model/link", false, comparing)
}

func TestLinksAreOmittedByDefaultAndTheListingIsMarked(t *testing.T) {
	s := startSite(t, newTree(t, "bucket/model"), openWithoutRoot)
	must(t, s.Put("blobs/1", "weights"))
	must(t, os.Symlink("../blobs/1", s.path("model/file")))
	must(t, os.Symlink("blobs", s.path("folder")))
	s.Want("model/file", "NoSuchKey")
	s.wantPage("model/", "", true)
	s.wantPage("folder/", "", true)
	s.wantPage("blobs/", "blobs/1", false)
	s.wantPage("", "blobs/1", false, measuring)
}

func TestOnlyALinkToAFileOfItsBucketIsAnObject(t *testing.T) {
	s := startLinked(t, openWithoutRoot)
	must(t, os.Symlink("blobs", s.path("folder")))
	must(t, os.Symlink("blobs/1", s.path("second")))
	must(t, os.Symlink("../other", s.path("out")))
	must(t, unix.Mkfifo(s.path("pipe"), 0o666))
	part := s.slotsOf(s.Begin("upload").SendAll("secret"))
	for target, isObject := range map[string]bool{
		"../blobs/1": true, "./..//blobs/./1": true, s.path("blobs/1"): true,
		"../../other/secret": false, s.path("../other/secret"): false, s.folder + "/../other/secret": false, "../../bucket/blobs/1": false,
		"../../" + stateDir + "/lock": false, part: false, "../folder/1": false, "../second": false, "../out/secret": false, "../out/../blobs/1": false,
		"../blobs": false, "../blobs/1/": false, "../pipe": false, "../missing": false, "link": false, "..": false, "/": false,
	} {
		must(t, os.Symlink(target, s.path("model/link")))
		if isObject {
			s.Want("model/link", "weights")
			s.wantPage("model/", "model/link", false)
		} else {
			s.Want("model/link", "NoSuchKey")
			s.wantPage("model/", "", true)
		}
		s.wantPage("model/", "", false, measuring)
		must(t, os.Remove(s.path("model/link")))
	}
}

func TestALinkShowsOnlyItsOwnersFileToACallerWhoCanReadIt(t *testing.T) {
	s := startLinked(t, openAsRoot)
	must(t, os.Symlink("../blobs/1", s.path("model/link")))
	must(t, os.Lchown(s.path("model/link"), bob, users))
	s.Want("model/link", "NoSuchKey")
	s.wantPage("model/", "", true)
	must(t, os.Lchown(s.path("model/link"), alice, users))
	s.As(bob, users).Want("model/link", "weights")
	for _, name := range []string{"blobs/1", "blobs"} {
		must(t, os.Chmod(s.path(name), 0o700))
		s.Want("model/link", "weights")
		s.As(bob, users).Want("model/link", "AccessDenied")
		must(t, os.Chmod(s.path(name), 0o755))
	}
}

func TestNoRequestChangesTheTargetOfALink(t *testing.T) {
	s := startLinked(t, openWithoutRoot)
	const key = "model/link"
	must(t, s.Put("plain", "new"))
	must(t, os.Chmod(s.path("blobs/1"), 0o707))
	plain, err := os.Stat(s.path("plain"))
	must(t, err)
	for name, write := range map[string]func() error{
		"upload":           func() error { return s.Put(key, "new") },
		"copy":             func() error { return s.Copy(key, "plain") },
		"multipart upload": func() error { return s.Begin(key).SendAll("new").Complete(1) },
	} {
		must(t, os.Symlink("../blobs/1", s.path(key)))
		must(t, write())
		if info, err := os.Lstat(s.path(key)); err != nil || info.Mode() != plain.Mode() {
			t.Errorf("%s: %v, %v; want the mode %v", name, info, err, plain.Mode())
		}
		s.Want(key, "new")
		must(t, os.Remove(s.path(key)))
	}
	must(t, os.Symlink("../blobs/1", s.path(key)))
	_, err = s.PutObjectTagging(t.Context(), &s3.PutObjectTaggingInput{Bucket: s.Bucket, Key: new(key), Tagging: &types.Tagging{TagSet: []types.Tag{{Key: new("a"), Value: new("b")}}}})
	s.WantCode(err, "AccessDenied")
	_, err = s.CopyObject(t.Context(), &s3.CopyObjectInput{Bucket: s.Bucket, Key: new(key), CopySource: new("bucket/" + key), MetadataDirective: types.MetadataDirectiveReplace})
	s.WantCode(err, "AccessDenied")
	_, err = s.PutObject(t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new(key), IfNoneMatch: new("*")})
	s.WantCode(err, "PreconditionFailed")
	must(t, s.Delete(key))
	s.wantPage("model/", "", false)
	if tags, err := s.Tags("blobs/1", nil); tags != "" || err != nil {
		t.Errorf("the target has the tags %q, %v", tags, err)
	}
	wantFile(t, s.path("blobs/1"), "weights")

	must(t, os.Symlink("../blobs/1", s.path(key)))
	must(t, s.Delete("blobs/1")) // as a recursive deletion does
	must(t, s.Delete(key))
	s.wantPage("", "plain", false)
}

func TestSwappedLinksLeadNowhereElse(t *testing.T) {
	s := startLinked(t, openWithoutRoot)
	must(t, s.Put("blobs/secret", "weights"))
	for name, target := range map[string]string{"model/link": "../blobs/secret", "model/out": "../../other/secret", "out": "../other", "blobs/out": "../../other/secret"} {
		must(t, os.Symlink(target, s.path(name)))
	}
	var isDone atomic.Bool
	var shell sync.WaitGroup
	defer shell.Wait()
	defer isDone.Store(true)
	shell.Go(func() {
		for !isDone.Load() {
			for _, pair := range [][2]string{{"model/link", "model/out"}, {"blobs", "out"}, {"blobs/secret", "blobs/out"}} {
				for range 2 {
					if err := unix.Renameat2(unix.AT_FDCWD, s.path(pair[0]), unix.AT_FDCWD, s.path(pair[1]), unix.RENAME_EXCHANGE); err != nil {
						t.Error(err)
					}
				}
			}
		}
	})
	for range 500 {
		if _, content, err := s.Read("model/link", nil); err == nil && content != "weights" {
			t.Fatalf("the link shows %q", content)
		}
	}
}

// checkResolution compares with the meaning of a path without links.
func checkResolution(t *testing.T, target string) {
	want := filepath.Join("/srv/bucket/a/b", target)
	if path.IsAbs(target) {
		want = path.Clean(target)
	}
	if key, isInside := resolveLink("bucket/a/b", target, []string{"/srv/bucket"}); isInside && (!isValidKey(key) || "/srv/bucket/"+key != want) {
		t.Errorf("%q resolves to %q, want %s", target, key, want)
	}
}

func FuzzResolveLink(f *testing.F) {
	for _, seed := range []string{"../x", "../../../x", "/srv/bucket/x", "/srv/bucket/../x", "/srv/bucket2/x", "x/../y", "."} {
		f.Add(seed)
	}
	f.Fuzz(checkResolution)
}

func TestRandomTargetsStayInTheirBucket(t *testing.T) {
	random, pieces := rand.New(rand.NewPCG(1, 0)), []string{"../", "..", "/", "./", "x", "/srv/bucket", tempPrefix}
	for range 20000 {
		var target string
		for range 1 + random.IntN(6) {
			target += pieces[random.IntN(len(pieces))]
		}
		checkResolution(t, target)
	}
}
