package modeltest

import (
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func (s *sequence) switchVersioning() {
	status := pick(s, enabled, enabled, suspended)
	if s.run.isShared() {
		status = enabled
	}
	s.record("versioning", status)
	configuration := &types.VersioningConfiguration{Status: types.BucketVersioningStatus(status)}
	_, err := s.PutBucketVersioning(s.ctx, &s3.PutBucketVersioningInput{Bucket: s.Bucket, VersioningConfiguration: configuration})
	if s.run.isShared() {
		s.model.permit(noVersions)
		s.expect(err, "501 NotImplemented")
		return
	}
	s.expect(err, s.model.setVersioning(status))
}

func (s *sequence) changeRule() {
	r := rule{pick(s, "", governance, compliance), 1 + s.random.IntN(4), s.began.Truncate(time.Second)}
	s.record("rule", r.mode, r.days)
	s.expect(s.SetDefaultRetention(r.mode, r.days), s.model.setRule(r))
}

func (s *sequence) pickRetention() retention {
	return retention{pick(s, governance, compliance), s.began.UTC().Truncate(time.Second).AddDate(0, 0, 1+s.random.IntN(5))}
}

func (r retention) String() string { return r.mode + " " + r.until.UTC().Format(time.RFC3339Nano) }

// pickLockTarget names a delete marker only by its ID, because S3 does not document the other case.
func (s *sequence) pickLockTarget() (key, id string) {
	key = s.pickFileKey()
	if _, found := s.model.find(key, ""); found == success && s.oneIn(3) {
		return key, ""
	}
	return key, s.pickID(key)
}

func (s *sequence) changeRetention() {
	key, id := s.pickLockTarget()
	wanted, bypasses := s.pickRetention(), s.oneIn(2)
	if s.oneIn(8) {
		wanted = retention{}
	}
	s.record("retention", key, id, wanted, bypasses)
	_, err := s.PutObjectRetention(s.ctx, &s3.PutObjectRetentionInput{
		Bucket: s.Bucket, Key: &key, VersionId: optional(id), BypassGovernanceRetention: &bypasses,
		Retention: &types.ObjectLockRetention{Mode: types.ObjectLockRetentionMode(wanted.mode), RetainUntilDate: optional(wanted.until)},
	})
	s.expect(err, s.model.setRetention(key, id, wanted, bypasses))

	v, want := s.model.findLockable(key, id)
	out, err := s.GetObjectRetention(s.ctx, &s3.GetObjectRetentionInput{Bucket: s.Bucket, Key: &key, VersionId: optional(id)})
	if want == success && v.mode == "" {
		want = "404 NoSuchObjectLockConfiguration"
	}
	if s.expect(err, want) {
		s.compare("the retention", retention{string(out.Retention.Mode), *out.Retention.RetainUntilDate}, v.retention)
	}
}

func (s *sequence) changeHold() {
	key, id := s.pickLockTarget()
	status := pick(s, types.ObjectLockLegalHoldStatusOn, types.ObjectLockLegalHoldStatusOff)
	s.record("hold", key, id, status)
	v, want := s.model.findLockable(key, id)
	_, err := s.PutObjectLegalHold(s.ctx, &s3.PutObjectLegalHoldInput{Bucket: s.Bucket, Key: &key, VersionId: optional(id), LegalHold: &types.ObjectLockLegalHold{Status: status}})
	if !s.expect(err, want) {
		return
	}
	v.isHeld = status == types.ObjectLockLegalHoldStatusOn
	out, err := s.GetObjectLegalHold(s.ctx, &s3.GetObjectLegalHoldInput{Bucket: s.Bucket, Key: &key, VersionId: optional(id)})
	s.expect(err, success)
	s.compare("the hold", out.LegalHold.Status, status)
}
