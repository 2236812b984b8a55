//go:build linux

package shared

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestAUserWhoLosesHerGroupsIsUnavailableAndReported(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	cache, past := &s.server.groups, time.Now().Add(-time.Hour)
	cache.store(alice, []int{project}, nil, past) // this host does not have her
	for range 2 {
		s.Want("a", "ServiceUnavailable")
		s.awaitFinding(fileprotocol.GroupLookupFailed, "uid 61001: the host does not find the user")
		cache.store(alice, nil, errUnknownUser, past)
	}
	must(t, s.As(bob, users).Put("a", "x"))
	if _, isFresh := cache.load(bob, time.Now().Add(5*time.Second)); isFresh {
		t.Error("an unknown user is not looked up again within seconds")
	}
}

func TestAFailedLookupIsRepeatedWithoutARequest(t *testing.T) {
	s := startSite(t, t.TempDir(), openWithoutRoot)
	s.server.groups.store(0, nil, errors.New("timeout"), time.Now().Add(-time.Hour))
	s.awaitFinding(fileprotocol.GroupLookupFailed, "timeout")
	s.awaitFinding(fileprotocol.GroupLookupFailed, "")
}

func TestAUIDIsNotTakenForALogin(t *testing.T) {
	servertest.RequireRoot(t)
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/passwd", []byte("20417:x:31000:31000::/:\ncarol:x:20417:20417::/:\n"), 0o644))
	must(t, os.WriteFile(dir+"/group", []byte("payroll:x:5001:20417\nclimate:x:5002:carol\n"), 0o644))
	script := "mount --bind passwd /etc/passwd\nmount --bind group /etc/group\n" + lookupScript
	shell := exec.Command("unshare", "--mount", "sh", "-ec", script, "sh", timeoutProgram, "600", idProgram)
	shell.Dir = dir
	shell.Stdin = strings.NewReader("20417\n")
	if out, err := shell.CombinedOutput(); string(out) != "0 20417 5002\n" {
		t.Errorf("the lookup returns %q, %v", out, err)
	}
}
