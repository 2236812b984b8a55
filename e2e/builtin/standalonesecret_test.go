package builtin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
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

// deputy returns the volume for the administrator who ends the secret.
func (s standalone) deputy() *standalone {
	s.user, s.secret = "deputy", "Correct-Horse-1"
	return &s
}

// checkEndedSecret starts on a volume whose secret the deputy has ended.
func (s *standalone) checkEndedSecret(way string) {
	for range 2 {
		s.start("DOORWARD_BUCKETS=app")
		s.expect("403", s.send("s3", "GET", s.s3+"/app", "")[:3])
		s.expect(endSecret[way].remedy, s.readLog())
	}
	if record, err := os.ReadFile(filepath.Join(s.dir, "administrator-secret")); err != nil || strings.Contains(string(record), s.secret) {
		s.Errorf("the record is %q: %v", record, err)
	}

	former := s.secret
	s.secret = "secondsecret"
	s.start()
	s.expect("200 OK", s.deputy().send("s3", "GET", s.s3+"/app", ""))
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
		t.Run(way, func(t *testing.T) {
			s := newStandalone(t)
			s.start("DOORWARD_BUCKETS=app")
			s.expect("status 0", s.run("user create deputy --secret-key Correct-Horse-1 --policy administrator"))
			status := "status 0"
			if way == "quarantined" {
				status = "status 1" // the deputy, whom the leaked key has created, still works
			}
			s.expect(status, s.deputy().run(endSecret[way].command))
			s.checkEndedSecret(way)
		})
	}
}

// The archives are volumes on which the deputy has ended the secret under release e51e680a.
func TestAnUpgradeBringsBackNoSecret(t *testing.T) {
	tier.CI(t)
	for _, way := range []string{"replaced", "deleted"} {
		t.Run(way, func(t *testing.T) {
			s := newStandalone(t)
			stage.Unpack(t, "testdata/e51e680a-"+way+".tar.gz", s.dir)
			s.checkEndedSecret(way)
		})
	}
}
