package builtin

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/wait"
)

func TestAContainerLogsReadsAndRecordsItsRestore(t *testing.T) {
	s := newStandalone(t)
	start := func() { s.start("DOORWARD_BUCKETS=trials", "DOORWARD_S3_URL=http://"+s.s3) }
	start()
	for _, key := range []string{"early", "patients/a", "patients/lost"} {
		s.expect("200", s.send(sigv4.S3, "PUT", s.s3+"/trials/"+key, "x"))
	}
	s.expect("The access log is off", s.run("bucket log-reads trials on"))
	s.expect("exit status 0", s.run("activity enable"))
	s.expect("Turn them on with `doorward bucket log-reads trials on`", s.run("activity s3://trials"))
	s.expect("200", s.send(sigv4.S3, "GET", s.s3+"/trials/early", ""))

	s.expect("neither on nor off", s.run("bucket log-reads trials yes"))
	out := s.run("bucket log-reads trials on")
	s.expect("30 days", out)
	s.expect("access_log.keep_days", out)
	if strings.Contains(out, "Some ") {
		t.Errorf("the container's own gateway causes a warning: %s", out)
	}
	s.expect("Reads logged since", s.run("bucket show trials"))
	wait.Until(t, "a read is logged", func() bool {
		s.send(sigv4.S3, "GET", s.s3+"/trials/patients/a", "")
		return strings.Contains(s.run("activity s3://trials/patients/a --type read"), "GetObject")
	})
	s.expect("200", s.send(sigv4.S3, "GET", s.s3+"/trials?list-type=2&prefix=patients%2F&delimiter=%2F", ""))
	wait.Until(t, "the listing is logged", func() bool {
		return strings.Contains(s.run("activity s3://trials/patients/ --output csv"), ",,patients/,/\n")
	})
	out = s.run("activity s3://trials/patients/")
	for _, want := range []string{"ListObjectsV2", "Searched the folder", "Reads of trials are logged since", "may not have logged all of these reads"} {
		s.expect(want, out)
	}
	s.expect("add a slash: s3://trials/patients/", s.run("activity s3://trials/patients"))
	if out := s.run("activity s3://trials --type read"); strings.Contains(out, "trials/early") {
		t.Errorf("an earlier read is logged: %s", out)
	}

	s.stop()
	backup := filepath.Join(t.TempDir(), "copy")
	s.must(exec.Command("cp", "-a", s.dir, backup).Run())
	start()
	s.expect("200", s.send(sigv4.S3, "GET", s.s3+"/trials/patients/lost", ""))
	const gap = "restored from an older copy"
	if out := s.run("activity s3://trials"); strings.Contains(out, gap) {
		t.Errorf("a restart causes a gap: %s", out)
	}
	s.stop()
	s.must(os.RemoveAll(s.dir))
	s.must(exec.Command("cp", "-a", backup, s.dir).Run())
	marker := filepath.Join(s.dir, "restored")
	s.must(os.WriteFile(marker, nil, 0o600))
	for range 2 {
		start()
		s.expect(gap, s.run("activity s3://trials"))
		if _, err := os.Stat(marker); err == nil {
			t.Error("the marker remains")
		}
	}
}
