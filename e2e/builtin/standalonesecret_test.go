package builtin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// endSecret has the ways in which an administrator ends a leaked secret, and the remedy that the next start must name.
var endSecret = map[string]struct{ command, remedy string }{
	"replaced":     {"user secret minioadmin --generate", "new value"},
	"deleted":      {"user delete minioadmin --cascade --yes", "new value"},
	"quarantined":  {"access-key quarantine minioadmin", "no longer works"},
	"disabled":     {"user disable minioadmin", "user enable"},
	"key disabled": {"access-key disable minioadmin minioadmin", "access-key enable minioadmin minioadmin"},
}

// testEndedSecret ends the secret under one program, and restarts with the present one.
func testEndedSecret(t *testing.T, way, program string) {
	s := newStandalone(t)
	present := s.command
	s.command = []string{program}
	s.start("DOORWARD_BUCKETS=app")
	s.expect("status 0", s.run("user create deputy --secret-key Correct-Horse-1 --policy administrator"))
	deputy := *s
	deputy.user, deputy.secret = "deputy", "Correct-Horse-1"
	status := "status 0"
	if way == "quarantined" {
		status = "status 1" // the deputy, whom the leaked key has created, still works
	}
	s.expect(status, deputy.run(endSecret[way].command))

	s.command = present
	for range 2 {
		s.start("DOORWARD_BUCKETS=app")
		s.expect("403", s.send("s3", "GET", s.s3+"/app", "")[:3])
		s.expect(endSecret[way].remedy, s.readLog())
	}
	if record, err := os.ReadFile(filepath.Join(s.dir, "administrator-secret")); err != nil || strings.Contains(string(record), s.secret) {
		t.Errorf("the record is %q: %v", record, err)
	}

	former := s.secret
	s.secret = "secondsecret"
	s.start()
	s.expect("200 OK", deputy.send("s3", "GET", s.s3+"/app", ""))
	if endSecret[way].remedy == "new value" {
		s.expect("200 OK", s.send("s3", "GET", s.s3+"/app", ""))
	}
	if way == "quarantined" { // as after a rollback of a compose file
		s.secret = former
		s.start()
		s.expect("403", s.send("s3", "GET", s.s3+"/app", "")[:3])
		s.expect("has leaked", s.readLog())
	}
}

func TestARestartBringsBackNoSecret(t *testing.T) {
	tier.CI(t)
	for way := range endSecret {
		t.Run(way, func(t *testing.T) { testEndedSecret(t, way, "../../bin/doorward") })
	}
}

func TestAnUpgradeBringsBackNoSecret(t *testing.T) {
	tier.Long(t, tier.Fleet)
	dir := t.TempDir() // the program starts the doorward-s3 beside it
	for name, released := range map[string]string{"doorward": releases.Doorward(t, "e51e680a"), "doorward-s3": releases.FileServer(t, "e51e680a")} {
		text, err := os.ReadFile(released)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, way := range []string{"replaced", "deleted"} {
		t.Run(way, func(t *testing.T) { testEndedSecret(t, way, filepath.Join(dir, "doorward")) })
	}
}
