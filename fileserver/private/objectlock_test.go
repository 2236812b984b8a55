package private

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// startLocked starts a server whose bucket has a default retention of 30 days in compliance mode.
func startLocked(t *testing.T, dirs layout) *server {
	s := startWithClock(t, dirs)
	must(t, s.simple.MakeBucket())
	s.setVersioning(types.BucketVersioningStatusEnabled)
	must(t, s.simple.SetDefaultRetention("COMPLIANCE", 30))
	return s
}

func (s *server) forceRemove(key, id string) error {
	_, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key, VersionId: &id, BypassGovernanceRetention: new(true)})
	return err
}

func (s *server) wantLocked(key, id string) {
	s.t.Helper()
	s.simple.WantCode(s.forceRemove(key, id), "AccessDenied")
	_, _, err := s.simple.Read(key, &id)
	must(s.t, err)
}

func (s *server) setHold(key, id string, status types.ObjectLockLegalHoldStatus) error {
	_, err := s.PutObjectLegalHold(s.ctx, &s3.PutObjectLegalHoldInput{Bucket: s.bucket, Key: &key, VersionId: optional(id), LegalHold: &types.ObjectLockLegalHold{Status: status}})
	return err
}

func (s *server) setRetention(key, id string, period time.Duration) error {
	wanted := &types.ObjectLockRetention{Mode: call.Compliance, RetainUntilDate: new(s.clock.Now().Add(period))}
	_, err := s.PutObjectRetention(s.ctx, &s3.PutObjectRetentionInput{Bucket: s.bucket, Key: &key, VersionId: &id, Retention: wanted, BypassGovernanceRetention: new(true)})
	return err
}

func TestEachWriteIsLockedFromItsOwnDate(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startLocked(t, dirs)
		upload := s.simple.Begin("a").SendAll("parts")
		s.clock.Advance(31 * day)
		must(t, upload.Complete(1))
		must(t, s.copy("a", "a?versionId="+s.put("a", "whole", "")))
		s.remove("a", s.remove("a", "")) // a delete marker has no lock
		must(t, s.simple.SetDefaultRetention("", 0))
		s.clock.Advance(30*day - time.Second)
		s.wantHistory("whole whole parts", nil)
		ids, _ := s.versions("a")
		for _, id := range ids {
			s.wantLocked("a", id)
		}
		must(t, s.setHold("a", ids[2], types.ObjectLockLegalHoldStatusOn))
		s.clock.Advance(time.Second)
		s.remove("a", ids[0])
		s.remove("a", ids[1])
		s.wantLocked("a", ids[2])
	})
}

func TestTheProtectionOfARuleCannotBeShortened(t *testing.T) {
	dirs := newLayout(t, withoutXattrs)
	s := startLocked(t, dirs)
	must(t, os.WriteFile(filepath.Join(dirs.objects, "bucket", "a"), []byte("from a shell"), 0o600))
	s.simple.WantCode(s.setRetention("a", call.NullVersion, day), "AccessDenied")
	must(t, s.setRetention("a", call.NullVersion, 31*day))
	must(t, s.simple.SetDefaultRetention("", 0))
	s.wantLocked("a", call.NullVersion)
}

func TestARuleHasAPeriod(t *testing.T) {
	s := startLocked(t, newLayout(t, withoutXattrs))
	for years, want := range map[*int32]string{nil: "MalformedXML", new(int32(2)): ""} {
		rule := &types.ObjectLockRule{DefaultRetention: &types.DefaultRetention{Mode: call.Compliance, Years: years}}
		lock := &types.ObjectLockConfiguration{ObjectLockEnabled: types.ObjectLockEnabledEnabled, Rule: rule}
		_, err := s.PutObjectLockConfiguration(s.ctx, &s3.PutObjectLockConfigurationInput{Bucket: s.bucket, ObjectLockConfiguration: lock})
		s.simple.WantCode(err, want)
	}
	id := s.put("a", "x", "")
	s.clock.Advance(729 * day)
	s.wantLocked("a", id)
	s.clock.Advance(2 * day)
	s.remove("a", id)
}

func TestAnAcknowledgedLockSurvivesAConcurrentDeletion(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	must(t, s.simple.SetDefaultRetention("", 0))
	for range 100 {
		id := s.put("a", "x", "")
		var held, retained error
		var requests sync.WaitGroup
		requests.Go(func() { held = s.setHold("a", id, types.ObjectLockLegalHoldStatusOn) })
		requests.Go(func() { retained = s.setRetention("a", id, day) })
		requests.Go(func() { _ = s.forceRemove("a", id) })
		requests.Wait()
		if held == nil || retained == nil {
			s.wantLocked("a", id)
		}
	}
}

func TestADamagedLockProtectsItsVersion(t *testing.T) {
	for name, key := range map[string]string{retentionAttribute: "a", holdAttribute: "a", lockAttribute: ""} {
		t.Run(name, func(t *testing.T) {
			s := startLocked(t, newLayout(t, withXattrs))
			id := s.put("a", "x", "")
			s.clock.Advance(31 * day)
			must(t, s.files.storeAttributes(inBucket(key), attributes{name: []byte("{")}))
			s.simple.ExpectFaults()
			if s.forceRemove("a", id) == nil {
				t.Error("the deletion has succeeded")
			}
			s.want("a", id, "x [] map[]")
		})
	}
}

func TestALockedBucketRetainsVersionsDespiteAStoredSuspension(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	must(t, s.files.storeAttributes(inBucket(""), attributes{versioningAttribute: []byte(flagOff)}))
	s.put("a", "one", "")
	s.put("a", "two", "")
	s.wantHistory("two one", nil)
}

func TestTheOwnLockOfAFolderObjectDeniesItsDeletionByID(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	s.put("dir/", "", "")
	must(t, s.setRetention("dir/", call.NullVersion, day))
	s.wantLocked("dir/", call.NullVersion)
	s.clock.Advance(day)
	s.remove("dir/", call.NullVersion)
	s.want("dir/", "", "NoSuchKey")
}

// MinIO's SDKs for Python and Java cannot parse an empty Rule.
func TestALockWithoutADefaultRetentionHasNoRule(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	for _, mode := range []string{"GOVERNANCE", ""} {
		must(t, s.simple.SetDefaultRetention(mode, 1))
		out, err := s.GetObjectLockConfiguration(s.ctx, &s3.GetObjectLockConfigurationInput{Bucket: s.bucket})
		must(t, err)
		if lock := out.ObjectLockConfiguration; lock.ObjectLockEnabled != "Enabled" || (lock.Rule == nil) != (mode == "") {
			t.Errorf("with the mode %q, the configuration is %+v", mode, lock)
		}
	}
}

func TestAFolderObjectKeepsItsLockThroughRepeatedUploads(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startLocked(t, dirs)
		upload := func(key string, mode types.ObjectLockMode, period time.Duration, hold types.ObjectLockLegalHoldStatus) {
			t.Helper()
			in := &s3.PutObjectInput{Bucket: s.bucket, Key: &key, ObjectLockMode: mode, ObjectLockLegalHoldStatus: hold}
			if mode != "" {
				in.ObjectLockRetainUntilDate = new(time.Now().Add(period))
			}
			_, err := s.PutObject(s.ctx, in)
			must(t, err)
		}
		upload("held/", "", 0, "ON")
		upload("retained/", "GOVERNANCE", 48*time.Hour, "")
		upload("retained/", "COMPLIANCE", time.Hour, "")
		upload("retained/", "GOVERNANCE", time.Hour, "")
		for _, key := range []string{"held/", "retained/"} {
			upload(key, "", 0, "")
			s.simple.WantCode(s.simple.Delete(key), "AccessDenied")
			s.simple.WantCode(s.forceRemove(key, call.NullVersion), "AccessDenied")
			must(t, s.simple.Put(key+"child", ""))
		}
		head, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: new("retained/")})
		if err != nil || head.ObjectLockMode != "COMPLIANCE" || time.Until(*head.ObjectLockRetainUntilDate) < 47*time.Hour {
			t.Fatalf("%+v, %v", head, err)
		}
		must(t, s.setHold("held/", "", "OFF"))
		must(t, s.simple.Delete("held/"))

		upload("bypassed/", "GOVERNANCE", time.Hour, "")
		must(t, s.simple.Put("bypassed/child", ""))
		must(t, s.forceRemove("bypassed/", call.NullVersion))
		upload("bypassed/", "", 0, "")
		must(t, s.simple.Delete("bypassed/"))
	})
}
