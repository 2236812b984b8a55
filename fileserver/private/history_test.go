package private

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/payload"
	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// wantFinding takes "" for none.
func wantFinding(t *testing.T, files *Backend, code, want string) {
	t.Helper()
	if got := strings.Join(files.Findings()[code], "; "); !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("%s is %q, want %q", code, got, want)
	}
}

func (b *Backend) putEmpty(key string) error {
	_, err := b.PutObject(requestFor(key), call.Description{}, payload.Body{Reader: strings.NewReader("")}, condition.Write{})
	return err
}

// unbind gives the bucket the form that it has in 0.23.
func (s *server) unbind() {
	must(s.t, s.files.store.remove(inBucket(""), historyAttribute))
	must(s.t, os.RemoveAll(s.files.dirs.versionsIn("bucket").with(workDir).path()))
}

func TestMissingVersionsStopChangesUntilTheyReturnOrAreGivenUp(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startPlain(t, dirs)
		s.setVersioning("Enabled")
		old := s.put("a", "one", "")
		marker := s.remove("a", "")
		s.putAll("b", "folder/")
		s.setRules(rule("", loneMarkers))
		s.stop()
		versions := dirs.versionsIn("bucket").path()
		must(t, os.Rename(versions, versions+"-away"))
		s = startWithClock(t, dirs)
		s.files.guard = nil
		wantFinding(t, s.files, fileprotocol.VersionsMissing, "create the empty file "+versions+"/.sgwtmp/history-")
		s.setVersioning("Enabled") // must not bind the bucket again
		s.sweepAfter(day)
		_, read := s.files.OpenObject(&call.Request{Bucket: "bucket", Key: "a", Version: old})
		_, listed := s.files.listDirectly(listing.Query{}, "")
		failures := []error{read, listed, s.files.putEmpty("b"), s.files.putEmpty("folder/"), s.files.DeleteBucket(requestFor(""))}
		deletions := []*call.Deletion{{Bucket: "bucket", Key: "a", Version: marker}, {Bucket: "bucket", Key: "a", Version: old}, {Bucket: "bucket", Key: "b"}}
		must(t, s.files.DeleteObjects(requestFor(""), deletions))
		for _, d := range deletions {
			failures = append(failures, d.Err)
		}
		if slices.ContainsFunc(failures, func(err error) bool { return err != errMissingHistory }) {
			t.Errorf("the errors are %v", failures)
		}
		if _, reports, _ := verify(t, dirs); !slices.Contains(reports, "damaged: bucket bucket") {
			t.Errorf("the verifier reports %q", reports)
		}
		s.put("new", "x", "")
		s.want("b", "", "abc [] map[]")
		must(t, os.Rename(versions+"-away", versions))
		wantFinding(t, s.files, fileprotocol.VersionsMissing, "")
		s.sweepAfter(day)
		if found, markers := s.versions("a"); len(found) != 1 || len(markers) != 1 {
			t.Errorf("versions %v, markers %v", found, markers)
		}

		must(t, os.RemoveAll(versions))
		s.sweepAfter(day)
		_, file, _ := strings.Cut(s.files.Findings()[fileprotocol.VersionsMissing][0], "create the empty file ")
		must(t, os.MkdirAll(filepath.Dir(file), 0o700))
		must(t, os.WriteFile(file, nil, 0o600))
		s.sweepAfter(day)
		if _, markers := s.versions("a"); markers != nil {
			t.Error("the marker remains")
		}
	})
}

func TestOnlyAStartOrASettingBindsABucket(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startVersioned(t, dirs)
	s.putAll("a")
	for _, bind := range []func(){
		func() { s.setVersioning("Suspended") },
		func() {
			s.stop()
			s = startWithClock(t, dirs)
		},
	} {
		s.unbind()
		s.sweepAfter(day)
		if err := s.files.putEmpty("a"); err != errMissingHistory {
			t.Errorf("an overwrite returns %v", err)
		}
		s.versions("a")
		wantFinding(t, s.files, fileprotocol.VersionsMissing, "start the server again")
		bind()
		must(t, s.files.putEmpty("a"))
	}
	_, err := s.CreateBucket(s.ctx, &s3.CreateBucketInput{Bucket: new("locked"), ObjectLockEnabledForBucket: new(true), ObjectOwnership: types.ObjectOwnershipBucketOwnerEnforced})
	must(t, errors.Join(err, s.files.diagnoseHistory("locked")))
}

func TestAStartWithoutTheFolderOfVersionsCreatesNothing(t *testing.T) {
	for name, row := range map[string]struct {
		missing string
		isBound bool
		named   []string // the operator creates these
	}{
		"the whole backend":               {".", true, []string{"versions"}},
		"the versions":                    {"versions", true, []string{"versions"}},
		"the backend of the last release": {".", false, []string{"versions/bucket", "versions/other"}},
		"its versions":                    {"versions", false, []string{"versions/bucket", "versions/other"}},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withXattrs)
			s := startVersioned(t, dirs)
			s.putAll("a", "a")
			_, err := s.CreateBucket(s.ctx, &s3.CreateBucketInput{Bucket: new("other"), ObjectLockEnabledForBucket: new(true)})
			must(t, err)
			if !row.isBound {
				s.unbind()
				must(t, s.files.store.remove(dirs.bucket("other"), historyAttribute))
			}
			s.stop()
			must(t, os.RemoveAll(filepath.Join(dirs.metadata, row.missing)))
			before, config := listChangeTimes(t, dirs), Config{Objects: dirs.objects, Metadata: dirs.metadata, Disk: durable.Off, Log: servertest.NewLogger(io.Discard)}
			_, err = Open(config)
			if !errors.Is(err, ErrMissingVersions) || !slices.Equal(before, listChangeTimes(t, dirs)) {
				t.Fatalf("the start has changed the directory, or returned %v", err)
			}
			if err := new(Verifier).Run(config); row.missing != "." && !errors.Is(err, ErrMissingVersions) {
				t.Errorf("the verification returns %v", err)
			}
			for _, folder := range row.named {
				folder = filepath.Join(dirs.metadata, folder)
				wantLog(t, err.Error(), folder+" is missing")
				must(t, os.MkdirAll(folder, 0o700))
			}
			s = startServer(t, dirs)
			s.want("a", "", "abc [] map[]")
			if err := s.files.putEmpty("a"); (err == errMissingHistory) != row.isBound {
				t.Errorf("an overwrite returns %v", err)
			}
		})
	}
}
