//go:build linux

package shared

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
	"github.com/doorward/doorward/internal/wait"
)

// newTree returns a directory that every user can search, with the given folders.
func newTree(t *testing.T, folders ...string) string {
	root, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	must(t, os.Chmod(filepath.Dir(root), 0o755))
	for _, name := range folders {
		must(t, os.MkdirAll(filepath.Join(root, name), 0o755))
	}
	return root
}

// writeMapping writes the operator's file. ROOT stands for root.
func writeMapping(t *testing.T, root, text string) string {
	name := filepath.Join(root, "buckets")
	must(t, os.WriteFile(name, []byte(strings.ReplaceAll(text, "ROOT", root)), 0o644))
	return name
}

// startMapped serves root/projects.
func startMapped(t *testing.T, root, text string, open func(*testing.T, Config) *server) *site {
	return startSite(t, root+"/projects", func(t *testing.T, config Config) *server {
		config.Buckets = writeMapping(t, root, text)
		return open(t, config)
	})
}

func openMapping(t *testing.T, root, text string) error {
	s := &server{Config: Config{Dir: root + "/projects", Buckets: writeMapping(t, root, text), Log: servertest.NewLogger(io.Discard)}, own: identity{uid: os.Geteuid()}}
	return s.openFiles()
}

func mount(t *testing.T, source, target, kind string, flags uintptr, options string) {
	servertest.RequireRoot(t)
	must(t, unix.Mount(source, target, kind, flags, options))
	t.Cleanup(func() { must(t, unix.Unmount(target, unix.MNT_DETACH)) })
}

func (s *site) wantBuckets(want string) {
	s.T.Helper()
	out, err := s.ListBuckets(s.T.Context(), new(s3.ListBucketsInput))
	must(s.T, err)
	var names []string
	for _, b := range out.Buckets {
		names = append(names, *b.Name)
	}
	if got := strings.Join(names, " "); got != want {
		s.T.Errorf("the buckets are %q, want %q", got, want)
	}
}

// awaitFinding waits until the causes of a condition contain a text, or until there are none if the text is empty.
func (s *site) awaitFinding(code, text string) {
	s.T.Helper()
	wait.For(s.T, func() error {
		if got := strings.Join(s.server.Findings()[code], "\n"); !strings.Contains(got, text) || text == "" && got != "" {
			return fmt.Errorf("%s has %q, want %q", code, got, text)
		}
		return nil
	})
}

func TestAMappedDirectoryIsABucketThatIsNeverRemoved(t *testing.T) {
	root := newTree(t, "projects/pi_smith", "other/with space")
	s := startMapped(t, root, "# projects\npi-smith ROOT/projects/pi_smith/\n\nfar\tROOT/other/with space\n", openWithoutRoot)
	s.wantBuckets("bucket far pi-smith")
	must(t, s.Put("source", "copied"))
	for bucket, dir := range map[string]string{"far": "other/with space", "pi-smith": "projects/pi_smith"} {
		c := s.In(bucket)
		must(t, c.Put("a/b", "x"))
		must(t, c.Begin("a/c").SendAll("y").Complete(1))
		_, err := c.CopyObject(t.Context(), &s3.CopyObjectInput{Bucket: c.Bucket, Key: new("d"), CopySource: new("bucket/source")})
		must(t, err)
		wantFile(t, filepath.Join(root, dir, "a/c"), "y")
		c.Want("d", "copied")
		if got := c.List(""); got != "a/b a/c d" {
			t.Errorf("%s lists %q", bucket, got)
		}
		for _, key := range []string{"a/b", "a/c", "d"} {
			must(t, c.Delete(key))
		}
		c.WantCode(c.RemoveBucket(), "AccessDenied")
		c.WantCode(c.MakeBucket(), "BucketAlreadyOwnedByYou")
		if entries, err := os.ReadDir(filepath.Join(root, dir)); err != nil || len(entries) > 0 {
			t.Errorf("%s has %v: %v", dir, entries, err)
		}
		if _, err := os.Lstat(filepath.Join(root, "projects", bucket)); err == nil {
			t.Errorf("CreateBucket has created a second directory for %s", bucket)
		}
	}
}

func TestAnInvalidMappingPreventsTheStart(t *testing.T) {
	for text, want := range map[string]string{
		"one ROOT/a\ntwo ROOT/a":                             "overlaps the bucket two",
		"one ROOT/a\ntwo ROOT/a/b":                           "overlaps the bucket two",
		"one ROOT/a/b\ntwo ROOT/a":                           "overlaps the bucket two",
		"one ROOT/projects":                                  "overlaps the served directory",
		"one ROOT":                                           "overlaps the served directory",
		"one ROOT/projects/climate":                          "overlaps the bucket climate",
		"one ROOT/projects/future/sub":                       "overlaps the bucket future",
		"one ROOT/projects/.doorward/buckets":                "overlaps the server's directory",
		"one ROOT/a/../projects":                             "line 1: ",
		"one relative":                                       "absolute path",
		"one":                                                "absolute path",
		"\nOne ROOT/a":                                       `line 2: "One" is not a bucket name`,
		"one ROOT/a\none ROOT/b":                             "mapped twice",
		"one ROOT/a state=ROOT/a/s":                          "overlaps the bucket one",
		"one ROOT/a/b state=ROOT/a":                          "overlaps the bucket one",
		"one ROOT/a state=ROOT/b/s\ntwo ROOT/b":              "overlaps the bucket two",
		"one ROOT/a state=ROOT/projects/future":              "overlaps the bucket future",
		"one ROOT/a state=ROOT/projects":                     "overlaps the served directory",
		"one ROOT/a state=ROOT/projects/.doorward/buckets":   "overlaps the state directory",
		"one ROOT/a state=ROOT/s\ntwo ROOT/b state=ROOT/s/t": "overlaps the state directory",
		"one ROOT/a state=relative":                          "absolute path",
		"one ROOT/a stat=ROOT/s":                             "double quotes",
		"one ROOT/a ROOT/s":                                  "double quotes",
		"one ROOT/a State=ROOT/s":                            "double quotes",
		"one ROOT/a state = ROOT/s":                          "double quotes",
		"one ROOT/a state=ROOT/s # why":                      "double quotes",
		`one "ROOT/a # b"`:                                   "",
		"one ROOT/a\r\n":                                     "",
		"one ROOT/a state=":                                  "absolute path",
		"one state=ROOT/s":                                   "absolute path",
		"one ROOT/a state=ROOT/s\ntwo ROOT/b state=ROOT/s/":  "",
		"one ROOT/a state=ROOT/projects/.doorward":           "",
		"one ROOT/a\ntwo ROOT/ab":                            "",
		"climate ROOT/projects/climate":                      "",
		"climate ROOT/a\nold ROOT/projects/climate":          "",
		"one ROOT/projects/ml/one\ntwo ROOT/projects/ml/2":   "",
	} {
		err := openMapping(t, newTree(t, "projects/climate"), text)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestBindMountsHideNoOverlap(t *testing.T) {
	root := newTree(t, "projects/climate/sub", "projects/ml", "a/inner", "b", "c", "d/below", "e")
	for source, target := range map[string]string{"projects/climate/sub": "b", "a/inner": "c", "projects/climate": "d/below", "projects/ml": "e"} {
		mount(t, filepath.Join(root, source), filepath.Join(root, target), "", unix.MS_BIND, "")
	}
	for text, want := range map[string]string{"one ROOT/b": "climate", "one ROOT/a\ntwo ROOT/c": "two", "one ROOT/d": "climate", "one ROOT/e": ""} {
		if err := openMapping(t, root, text); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), "overlaps the bucket "+want) {
			t.Errorf("%q: %v, want an overlap with %q", text, err, want)
		}
	}
}

func TestUsersCannotChangeTheServersFiles(t *testing.T) {
	root := newTree(t, "projects/climate", "a")
	writable := writeMapping(t, root, "")
	must(t, os.Chmod(writable, 0o664))
	for want, config := range map[string]Config{
		"other users can change":      {Buckets: writable},
		"overlaps the bucket climate": {Buckets: writeMapping(t, root+"/projects/climate", "")},
		"overlaps the bucket one":     {Buckets: writeMapping(t, root+"/a", "one ROOT")},
		"overlaps the bucket state":   {State: root + "/projects/state"},
	} {
		config.Dir, config.Log = root+"/projects", servertest.NewLogger(io.Discard)
		s := &server{Config: config, own: identity{uid: os.Geteuid()}}
		if err := s.openFiles(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestALinkCannotRedirectAMappedBucket(t *testing.T) {
	root := newTree(t, "projects", "home/data", "secret/data")
	must(t, os.WriteFile(root+"/secret/data/a", []byte("secret"), 0o644))
	s := startMapped(t, root, "data ROOT/home/data", openWithoutRoot)
	must(t, s.In("data").Put("a", "own"))
	must(t, os.Rename(root+"/home", root+"/moved"))
	must(t, os.Symlink("secret", root+"/home"))
	if _, content, err := s.In("data").Read("a", nil); err == nil || s.In("data").Put("a", "changed") == nil {
		t.Errorf("the bucket is served, and has %q", content)
	}
	wantFile(t, root+"/secret/data/a", "secret")
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "of the bucket data has a symbolic link in its path")
}

func TestTheDirectoriesAboveAMappedBucketRestrictItsCallers(t *testing.T) {
	root := newTree(t, "projects", "private/data")
	must(t, os.WriteFile(root+"/private/data/a", []byte("x"), 0o644))
	s := startMapped(t, root, "data ROOT/private/data", openAsRoot)
	must(t, os.Chmod(root, 0o755))
	must(t, os.Chown(root+"/private", alice, users))
	must(t, os.Chmod(root+"/private", 0o700))
	s.In("data").Want("a", "x")
	s.In("data").As(bob, users).Want("a", "AccessDenied")
}

func TestEachUnservedDirectoryIsReportedWithALineThatMapsIt(t *testing.T) {
	names := []string{"pi_smith", "PI_SMITH", "CHM123", "ml", "odd \n name", "日本"}
	root := newTree(t, "projects/pi-smith", "projects/lost+found", "projects/.snapshot", "elsewhere")
	for _, name := range names {
		must(t, os.Mkdir(filepath.Join(root, "projects", name), 0o755))
	}
	must(t, os.Symlink("../elsewhere", root+"/projects/linked"))
	must(t, os.Symlink("pi-smith", root+"/projects/alias"))
	s := startMapped(t, root, "", openWithoutRoot)
	must(t, s.server.logFindings())
	var lines string
	for _, match := range regexp.MustCompile("`(.*)`").FindAllStringSubmatch(s.log.String(), -1) {
		line, err := strconv.Unquote(`"` + match[1] + `"`) // the log quotes the value
		must(t, err)
		lines += line + "\n"
	}
	s.stop()
	s = startMapped(t, root, lines, openWithoutRoot)
	s.wantBuckets("bucket chm123 linked odd-name pi-smith pi-smith-2 pi-smith-3 project project-ml")
	s.awaitFinding(fileprotocol.DirectoriesUnserved, "")
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
}

func TestAReadOnlyTreeIsServed(t *testing.T) {
	root := newTree(t, "source/bucket", "projects")
	must(t, os.WriteFile(root+"/source/bucket/a", []byte("x"), 0o644))
	mount(t, root+"/source", root+"/projects", "", unix.MS_BIND, "")
	must(t, unix.Mount("", root+"/projects", "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	if err := openMapping(t, root, ""); !strings.Contains(fmt.Sprint(err), "--state") {
		t.Errorf("without a state directory: %v", err)
	}
	files := openWithoutRoot(t, Config{Dir: root + "/projects", State: root + "/state", Log: servertest.NewLogger(io.Discard)})
	c, _ := servertest.Serve(t, files, servertest.NewConfig(servertest.NewSocket(t)))
	c.Want("a", "x")
	c.WantCode(c.Put("b", "y"), "AccessDenied")
	c.WantCode(c.Delete("a"), "AccessDenied")
	if got := c.List(""); got != "a" {
		t.Errorf("the bucket lists %q", got)
	}
}

// hang mounts a FUSE file system whose daemon never responds. The returned function removes it.
func hang(t *testing.T, dir string) (restore func()) {
	servertest.RequireRoot(t)
	device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skip("NOT TESTED: a hung mount needs FUSE: ", err)
	}
	must(t, unix.Mount("hung", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40755,user_id=0,group_id=0,allow_other", device.Fd())))
	restore = func() {
		device.Close()
		_ = unix.Unmount(dir, unix.MNT_DETACH) // it fails the second time
	}
	t.Cleanup(restore)
	return restore
}

func TestAHungMountAffectsOnlyItsBucket(t *testing.T) {
	for name, dir := range map[string]string{"a mapped directory": "far", "a subdirectory": "projects/scans"} {
		t.Run(name, func(t *testing.T) {
			root, text := newTree(t, "projects", dir), ""
			if dir == "far" {
				text = "scans ROOT/far"
			}
			before := startMapped(t, root, text, openWithoutRoot)
			before.In("scans").Begin("a").SendAll("part")
			before.stop()
			restore := hang(t, filepath.Join(root, dir))
			s := startMapped(t, root, text, func(t *testing.T, config Config) *server {
				files := openWithoutRoot(t, config)
				files.volumeOf("scans").probe.Timeout = time.Millisecond
				return files
			})
			s.In("scans").Want("a", "ServiceUnavailable")
			s.WantCode(s.In("scans").Put("a", "x"), "ServiceUnavailable")
			s.awaitFinding(fileprotocol.DirectoryUnavailable, "of the bucket scans does not respond")
			s.wantBuckets("bucket scans")
			s.Begin("idle").SendAll("part")
			s.server.ExpireUploads(context.Background(), time.Now().Add(time.Hour))
			must(t, s.Put("a", "x"))
			if len(s.Uploads()) > 0 {
				t.Error("an upload of another bucket has not expired")
			}
			restore()
			s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
			wait.For(t, func() error { return s.In("scans").Put("a", "x") })
		})
	}
}

func TestPartsThatCannotBeRemovedAreReportedUntilTheyAreGone(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	u := s.Begin("a").SendAll("part")
	must(t, os.WriteFile(s.stagingOf(u)+"/foreign", nil, 0o600))
	must(t, u.Abort())
	s.awaitFinding(fileprotocol.PartsNotRemoved, s.stagingOf(u))
	s.expireAll()
	s.awaitFinding(fileprotocol.PartsNotRemoved, s.stagingOf(u))
	must(t, os.RemoveAll(s.stagingOf(u)))
	s.server.ExpireUploads(t.Context(), time.Time{})
	s.awaitFinding(fileprotocol.PartsNotRemoved, "")
}

var mappingSeeds = []string{"one /a b\n# c\ntwo \"/b\\n\"", "one /a/../b", "one\u00a0/a", "one //", "one /a state=/b c", `one "/a state=/b" state="/c"`, `one "/a\x00"`, "1 0 8:1 /a\\040b /c rw - ext4"}

// checkParsers fails unless each mapped line has a bucket name and a clean path, and can be written again.
func checkParsers(t *testing.T, text string) {
	parseMountTable(text).listAliases("/c")
	m, _ := parseMapping(text)
	isClean := func(dir string) bool { return path.IsAbs(dir) && path.Clean(dir) == dir && dir != "/" }
	for bucket, to := range m {
		line := formatLine(bucket, to.dir)
		if to.state != "" {
			line += fmt.Sprintf(" state=%q", to.state)
		}
		again, err := parseMapping(line)
		if !isBucketName(bucket) || !isClean(to.dir) || to.state != "" && !isClean(to.state) || err != nil || again[bucket] != to {
			t.Errorf("%q maps %q to %q, and then to %q: %v", text, bucket, to, again, err)
		}
	}
	if name := suggestName(text, func(name string) bool { return name == "one" }); !isBucketName(name) || name == "one" {
		t.Errorf("%q gets the name %q", text, name)
	}
}

func FuzzParsers(f *testing.F) {
	for _, seed := range mappingSeeds {
		f.Add(seed)
	}
	f.Fuzz(checkParsers)
}

func TestMutatedLinesAreParsedOrRejected(t *testing.T) {
	random, pieces := rand.New(rand.NewPCG(1, 0)), []string{"\n", " ", `"`, "/", "/..", "\\", "\xff", "#", " state="}
	for range 3000 {
		seed := mappingSeeds[random.IntN(len(mappingSeeds))]
		at := random.IntN(len(seed) + 1)
		checkParsers(t, seed[:at]+pieces[random.IntN(len(pieces))]+seed[at:])
	}
}

func TestTheMappingCanHaveEachFormOfText(t *testing.T) {
	root := newTree(t, "projects", "far")
	s := startMapped(t, root, "# comment\rscans ROOT/far\r", openWithoutRoot)
	s.wantBuckets("bucket scans")
	for name, raw := range textfiletest.Forms("# projects\nscans /mnt/scans\n") {
		if err := os.WriteFile(s.server.Buckets, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if m, err := s.server.readMapping(s.server.Buckets); len(m) != 1 {
			t.Errorf("%s: %v, %v", name, m, err)
		}
	}
}
