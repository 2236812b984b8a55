//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/probe"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/wait"
)

const ownStateLine = "scans ROOT/far/scans state=ROOT/far/state"

// newTreeWithState returns the directories of [ownStateLine].
func newTreeWithState(t *testing.T) string {
	root := newTree(t, "projects", "far/scans")
	must(t, os.Mkdir(root+"/far/state", 0o700))
	return root
}

// runRemedy runs the first command of a message, which ends with its line.
func runRemedy(t *testing.T, message string) error {
	t.Helper()
	_, command, found := strings.Cut(strings.Replace(message, "Run: ", "run: ", 1), "run: ")
	command, _, _ = strings.Cut(command, "\n")
	if !found {
		t.Fatalf("no command is in %q", message)
	}
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", command, err, out)
	}
	return nil
}

func TestABucketWithItsOwnStateNeedsNoOtherDirectory(t *testing.T) {
	root := newTreeWithState(t)
	thawed := make(chan error)
	defer close(thawed)
	s := startMapped(t, root, ownStateLine, func(t *testing.T, config Config) *server {
		files := openWithoutRoot(t, config)
		must(t, files.logFindings())
		for _, v := range []*volume{files.topVolume, files.defaultState.volume} {
			v.probe = &probe.Probe{Timeout: time.Millisecond, Test: func() error { return <-thawed }}
		}
		return files
	})
	scans := s.In("scans")
	s.WantCode(s.Put("a", "x"), "ServiceUnavailable")
	must(t, scans.Begin("a").SendAll("x").Complete(1))
	wantFile(t, root+"/far/scans/a", "x")
	idle := scans.Begin("idle").SendAll("part")
	stored := root + "/far/state/buckets/scans/uploads/" + idle.ID
	_, err := os.Stat(stored)
	must(t, err)
	out, err := s.ListBuckets(t.Context(), new(s3.ListBucketsInput))
	must(t, err)
	if len(out.Buckets) != 2 || awsmiddleware.GetRawResponse(out.ResultMetadata).(*smithyhttp.Response).Header.Get(fileprotocol.IncompleteHeader) == "" {
		t.Errorf("the list has %d buckets, or is not marked incomplete", len(out.Buckets))
	}
	wait.Until(t, "the upload has expired", func() bool {
		s.server.ExpireUploads(t.Context(), time.Now().Add(time.Hour))
		_, err := os.Stat(stored)
		return errors.Is(err, fs.ErrNotExist)
	})
}

func TestAnUnusableStateDirectoryStopsOnlyItsWritesUntilItsRemedy(t *testing.T) {
	for want, prepare := range map[string]func(dir string) error{
		"does not exist: mount its file system": os.Remove,
		"the mode drwxr-x---":                   func(dir string) error { return os.Chmod(dir, 0o750) },
	} {
		root := newTreeWithState(t)
		must(t, os.WriteFile(root+"/far/scans/old", []byte("x"), 0o644))
		must(t, prepare(root+"/far/state"))
		s := startMapped(t, root, ownStateLine, openWithoutRoot)
		s.awaitFinding(fileprotocol.DirectoryUnavailable, want)
		s.WantCode(s.In("scans").Put("a", "x"), "ServiceUnavailable")
		s.In("scans").Want("old", "x")
		must(t, s.Put("a", "x"))
		must(t, runRemedy(t, s.server.Findings()[fileprotocol.DirectoryUnavailable][0]))
		s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
		must(t, s.In("scans").Put("a", "x"))
		s.stop()
	}
}

func TestNoOtherDirectoryCanReplaceAStateDirectory(t *testing.T) {
	for want, replace := range map[string]func(other, dir string) error{"has replaced it": os.Rename, "symbolic link": os.Symlink} {
		root := newTreeWithState(t)
		must(t, os.Mkdir(root+"/far/other", 0o700))
		s := startMapped(t, root, ownStateLine, openWithoutRoot)
		must(t, s.In("scans").Put("a", "x"))
		must(t, os.Rename(root+"/far/state", root+"/far/moved"))
		must(t, replace(root+"/far/other", root+"/far/state"))
		s.awaitFinding(fileprotocol.DirectoryUnavailable, want)
		s.WantCode(s.In("scans").Put("a", "y"), "ServiceUnavailable")
		if entries, err := os.ReadDir(root + "/far/state"); err != nil || len(entries) > 0 {
			t.Errorf("the other directory has %v: %v", entries, err)
		}
		s.stop()
	}
}

func TestABucketThatNeedsASecondMountIsReported(t *testing.T) {
	root := newTree(t, "projects", "far")
	for _, dir := range []string{"projects", "far", "projects/ml"} {
		must(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
		mount(t, "tmpfs", filepath.Join(root, dir), "tmpfs", unix.MS_NOSUID, "mode=755")
	}
	for line, want := range map[string]int{
		"scans ROOT/far/scans":                               1,
		"scans ROOT/far/scans state=ROOT/projects/.doorward": 0,
		"below ROOT/projects/ml":                             0,
		"other ROOT/far/other state=ROOT/far/state":          0,
	} {
		s := startMapped(t, root, line, openWithoutRoot)
		if got := s.server.Findings()[fileprotocol.StateOnOtherMount]; len(got) != want {
			t.Errorf("%q: %q", line, got)
		}
		s.stop()
	}
}

func TestWorkDoesNotWaitForAMountThatHasHungSinceItsProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &volume{probe: &probe.Probe{Timeout: defaultProbeTimeout, Test: func() error { return nil }}}
		thawed := make(chan int)
		defer close(thawed)
		if _, err := await(v, func() (int, error) { return <-thawed, nil }); err != errUnavailable {
			t.Errorf("the error is %v", err)
		}
	})
}
