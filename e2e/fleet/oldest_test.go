package fleet

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	api "github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// The oldest data is far below iam.MinimumLevel. In each test, the first program that opens it is the one under test.

// checkNodeAcceptsChanges also checks that the node has all records of the archive, and at least the level of the previous release.
func (s *filled) checkNodeAcceptsChanges(node int, before *state.View) {
	s.t.Helper()
	_, err := s.Doorward(s.t.Context(), node, "status", "--ready", "--wait", "60s")
	s.must(err)
	_, _, err = api.Do(s.t.Context(), s.client(node), v1.CreateAccount, v1.AccountChange{Name: new(fmt.Sprint("created-at-", node))})
	s.must(err)
	after, err := s.snapshot(node)
	s.must(err)
	if level := after.View.Level(); level < iam.MinimumLevel {
		s.t.Errorf("the cluster version is %d", level)
	}
	checkRecordsRetained(s.t, before, after.View)
}

// awaitNewestLevel waits for the level of this build, which needs all members.
func (s *filled) awaitNewestLevel() {
	s.t.Helper()
	until(s.t, func() error {
		now, err := s.snapshot(0)
		if err == nil && now.View.Level() != wire.FeatureLevel {
			err = fmt.Errorf("the cluster version is %d", now.View.Level())
		}
		return err
	})
}

// checkNewHistory checks that the store supersedes the one of the archive, which needs the time at which it began.
func (s *filled) checkNewHistory(action string) {
	s.t.Helper()
	after, err := s.snapshot(0)
	s.must(err)
	if after.View.Store().Began == 0 {
		s.t.Error("the store has not recorded when it began")
	}
	until(s.t, func() error { return s.findAuditRecord(action) })
	s.awaitNewestLevel()
}

func (s *filled) findAuditRecord(action string) error {
	if log, err := s.Doorward(s.t.Context(), 0, "audit", "tail"); !strings.Contains(log, action) {
		return fmt.Errorf("the audit log lacks %s: %s, %v", action, log, err)
	}
	return nil
}

func TestOldestDataAcceptsChangesWhileAMemberIsDown(t *testing.T) {
	t.Parallel()
	s, before := openArchive(t, oldestCluster)
	s.startNodes(0, 1)
	s.checkNodeAcceptsChanges(0, before)
	s.startNodes(2)
	s.checkNodeAcceptsChanges(2, before)
	s.awaitNewestLevel()
}

func TestOldestDataGetsANewRootKey(t *testing.T) {
	t.Parallel()
	for archive, others := range map[string][]int{"testdata/4-4e45eb7.tar.gz": nil, oldestCluster: {1}} {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			t.Parallel()
			s, before := openArchive(t, archive)
			s.startNodes(others...)
			out, err := s.Offline(t.Context(), 0, "operator", "root-access-key", "--output", "json")
			s.must(err)
			var key struct {
				ID     string `json:"access_key_id"`
				Secret string `json:"secret_access_key"`
			}
			s.must(json.NewDecoder(strings.NewReader(out[max(strings.Index(out, "{"), 0):])).Decode(&key))
			former := s.client(0)
			s.AccessKey, s.SecretKey = key.ID, key.Secret
			s.startNodes(0)
			s.checkNodeAcceptsChanges(0, before)
			if _, err := former.ListUsers(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "InvalidClientTokenId") {
				t.Errorf("the former key gets: %v", err)
			}
			s.must(s.findAuditRecord("ReplaceRootKey"))
		})
	}
}

func TestOldestDataIsRecovered(t *testing.T) {
	t.Parallel()
	s, before := openArchive(t, oldestCluster)
	_, err := s.Offline(t.Context(), 0, "cluster", "recover")
	s.must(err)
	s.startNodes(0)
	s.checkNodeAcceptsChanges(0, before)
	s.checkNewHistory("Recover")
}

func TestOldestDataIsTakenOver(t *testing.T) {
	t.Parallel()
	s, before := openArchive(t, oldestCluster)
	s.startNodes(0)
	_, err := s.Offline(t.Context(), 0, "cluster", "takeover", "--yes", "--wait-timeout", "1m")
	s.must(err)
	s.checkNodeAcceptsChanges(0, before)
	s.checkNewHistory("Takeover")
}

func TestOldestBackupIsRestored(t *testing.T) {
	t.Parallel()
	s, before := openArchive(t, oldestCluster)
	s.must(os.RemoveAll(filepath.Join(s.dir, "node0")))
	_, err := s.Offline(t.Context(), 0, "backup", "restore", filepath.Join(s.dir, "backup.age"), "--allow-unauthenticated", "--passphrase-file", filepath.Join(s.dir, "passphrase"))
	s.must(err)
	s.startNodes(0)
	s.checkNodeAcceptsChanges(0, before)
	s.checkNewHistory("Restore")
}
