//go:build linux

package shared

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/internal/fileprotocol"
)

const defaultStateLine = "scans ROOT/far/scans"

func TestAChangedStateDirectoryLosesNothing(t *testing.T) {
	root := newTreeWithState(t)
	must(t, os.Mkdir(root+"/far/o'ther $b", 0o700))
	s := startMapped(t, root, defaultStateLine, openWithoutRoot)
	metadata := strings.Repeat("v", 1900)
	_, err := s.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("scans"), Key: new("a"), Metadata: map[string]string{"large": metadata}, CacheControl: &metadata})
	must(t, err)
	for _, state := range []string{" state=ROOT/far/state", ` state="ROOT/far/o'ther $b"`, ""} {
		lines := defaultStateLine + state + "\nunused ROOT/far/unused" + state
		open := s.In("scans").Begin("b").SendAll("before" + state)
		s.stop()
		must(t, runRemedy(t, fmt.Sprint(openMapping(t, root, lines))))
		s = startMapped(t, root, lines, openWithoutRoot)
		resumed := s.In("scans").Resume(open.Key, open.ID)
		resumed.ETags = open.ETags
		must(t, resumed.Complete(1))
		wantFile(t, root+"/far/scans/b", "before"+state)
		if out, _, err := s.In("scans").Read("a", nil); err != nil || out.Metadata["large"] != metadata {
			t.Errorf("with %q, the metadata is lost: %v", state, err)
		}
		if records, _ := filepath.Glob(s.server.stateOf("scans").dir + "/buckets/scans/records/*/*"); len(records) != 1 {
			t.Errorf("with %q, the records are %q", state, records)
		}
	}
}

func TestNoStateIsMovedToOrLeftOnAMissingMount(t *testing.T) {
	for from, to := range map[string]string{ownStateLine: defaultStateLine, defaultStateLine: ownStateLine} {
		root := newTreeWithState(t)
		s := startMapped(t, root, from, openWithoutRoot)
		s.In("scans").Begin("a")
		s.stop()
		must(t, os.Rename(root+"/far", root+"/unmounted"))
		must(t, os.MkdirAll(root+"/far/state", 0o755)) // a mount point
		rejected := fmt.Sprint(openMapping(t, root, to))
		if runRemedy(t, rejected) == nil || openMapping(t, root, to) == nil {
			t.Errorf("%q: the server starts without the bucket's state", to)
		}
		must(t, os.RemoveAll(root+"/far"))
		must(t, os.Rename(root+"/unmounted", root+"/far"))
		must(t, runRemedy(t, rejected))
		s = startMapped(t, root, to, openWithoutRoot)
		if len(s.In("scans").Uploads()) != 1 {
			t.Errorf("%q: the upload is lost", to)
		}
		s.stop()
	}
}

func TestAFailedMoveStillPreventsTheStart(t *testing.T) {
	root := newTreeWithState(t)
	must(t, os.MkdirAll(root+"/far/state/buckets/scans/uploads", 0o700))
	must(t, os.MkdirAll(root+"/far/used/buckets/scans/uploads", 0o700))
	must(t, os.WriteFile(root+"/far/state/"+lockFile, nil, 0o600))
	must(t, openMapping(t, root, ownStateLine))
	const changed = defaultStateLine + " state=ROOT/far/used"
	err := runRemedy(t, fmt.Sprint(openMapping(t, root, changed)))
	if !strings.Contains(fmt.Sprint(err), "mv: ") || openMapping(t, root, changed) == nil {
		t.Errorf("the server starts with the state of an earlier bucket, or the move has not begun: %v", err)
	}
}

func TestOneCommandCorrectsAMistypedStateDirectory(t *testing.T) {
	root := newTreeWithState(t)
	const lines = "one ROOT/far/one state=ROOT/far/%s\ntwo ROOT/far/two state=ROOT/far/%[1]s"
	must(t, openMapping(t, root, fmt.Sprintf(lines, "stale")))
	_, second, _ := strings.Cut(fmt.Sprint(openMapping(t, root, fmt.Sprintf(lines, "state"))), "mistyped")
	must(t, runRemedy(t, second))
	must(t, openMapping(t, root, fmt.Sprintf(lines, "state")))
}

func TestAServerWithAnOutdatedMappingStoresNoSecondState(t *testing.T) {
	root := newTreeWithState(t)
	outdated := startMapped(t, root, defaultStateLine, openWithoutRoot)
	must(t, openMapping(t, root, ownStateLine))
	outdated.ExpectFaults() // until its next check of the mapping
	if _, err := outdated.CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{Bucket: new("scans"), Key: new("a")}); err == nil {
		t.Error("the server has begun an upload that no other server finds")
	}
	outdated.awaitFinding(fileprotocol.DirectoryUnavailable, root+"/far/state")
	outdated.WantCode(outdated.In("scans").Put("a", "without the other server's locks"), "ServiceUnavailable")
	must(t, outdated.Put("a", "x"))
}

func TestARemovedLineDoesNotForgetTheStateDirectory(t *testing.T) {
	root := newTreeWithState(t)
	must(t, openMapping(t, root, ownStateLine))
	s := startMapped(t, root, "", openWithoutRoot)
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
	if openMapping(t, root, defaultStateLine) == nil {
		t.Error("the bucket returns without its state")
	}
}

func TestNoRequestRemovesTheStateOfABucketWhoseLineIsRemoved(t *testing.T) {
	for _, line := range []string{defaultStateLine, ownStateLine} {
		root := newTreeWithState(t)
		s := startMapped(t, root, line, openWithoutRoot)
		s.In("scans").Begin("a")
		s.stop()
		s = startMapped(t, root, "# "+line, openWithoutRoot)
		rejected := s.In("scans").MakeBucket()
		s.WantCode(rejected, "BucketAlreadyExists")
		s.stop()
		s = startMapped(t, root, line, openWithoutRoot)
		if len(s.In("scans").Uploads()) != 1 {
			t.Fatalf("%q: the upload is lost", line)
		}
		s.stop()

		s = startMapped(t, root, "", openWithoutRoot)
		must(t, runRemedy(t, strings.Replace(rejected.Error(), "runs: ", "run: ", 1)))
		must(t, s.In("scans").MakeBucket())
		s.In("scans").Begin("b")
		must(t, os.Remove(root+"/projects/scans"))
		must(t, s.In("scans").MakeBucket()) // the name is no longer reserved
		s.stop()
	}
}

func TestASubdirectoryWithTheNameOfARemovedLineStopsOnlyItsOwnWrites(t *testing.T) {
	root := newTreeWithState(t)
	must(t, openMapping(t, root, ownStateLine))
	must(t, os.Mkdir(root+"/projects/scans", 0o777))
	s := startMapped(t, root, "", openWithoutRoot)
	s.awaitFinding(fileprotocol.DirectoryUnavailable, root+"/far/state")
	s.WantCode(s.In("scans").Put("a", "x"), "ServiceUnavailable")
	must(t, s.Put("a", "x"))
	must(t, runRemedy(t, s.server.Findings()[fileprotocol.DirectoryUnavailable][0]))
	s.awaitFinding(fileprotocol.DirectoryUnavailable, "")
	must(t, s.In("scans").Begin("a").SendAll("x").Complete(1))
}
