package private

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3err"
)

// retention is the value of [retentionAttribute].
type retention struct {
	Mode            types.ObjectLockRetentionMode
	RetainUntilDate time.Time
}

var (
	errLocked       = s3err.GetAPIError(s3err.ErrObjectLocked)
	errLockedByRule = s3err.APIError{Code: errLocked.Code, HTTPStatusCode: errLocked.HTTPStatusCode,
		Description: errLocked.Description + " The version has no retention of its own, so the default retention of the bucket applies."}
	errNoLock = s3err.APIError{Code: "NoSuchObjectLockConfiguration", HTTPStatusCode: http.StatusNotFound,
		Description: "The specified object does not have a ObjectLock configuration."}
)

// lockChange is the removal of a version, or a new retention for it.
type lockChange struct {
	retention *retention // nil for a removal
	bypasses  bool       // governance mode
}

// checkLock is the one decision whether Object Lock permits a change. The caller holds the writer's lock of the key.
func (s settings) checkLock(version *file, change lockChange, now time.Time) error {
	if !s.lock.Enabled || !version.isObject() { // the delete markers of earlier releases have the attributes of their object
		return nil
	}
	hold, wanted := version.attributes[holdAttribute], change.retention
	if wanted == nil && hold != nil && string(hold) != flagOff {
		return errLocked
	}
	var present retention
	if err := version.attributes.decode(retentionAttribute, &present); err != nil {
		return err
	}
	denial := errLocked
	if s.isRuleFor(version) { // unlike S3: earlier releases stored no default retention, and a moved bucket has lost it
		present = s.retentionFrom(later(version.modified(), aws.ToTime(s.lock.CreatedAt)))
		denial = errLockedByRule
	}
	hasEnded := !now.Before(present.RetainUntilDate)
	isBypassed := change.bypasses && present.Mode == types.ObjectLockRetentionModeGovernance
	isExtended := wanted != nil && wanted.Mode == present.Mode && !wanted.RetainUntilDate.Before(present.RetainUntilDate)
	if hasEnded || isBypassed || isExtended {
		return nil
	}
	return denial
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// isRuleFor reports whether the bucket has a default retention, and a version none of its own.
func (s settings) isRuleFor(version *file) bool {
	return s.lock.DefaultRetention != nil && version.isObject() && !version.isFolder() && version.attributes[retentionAttribute] == nil
}

func (s settings) retentionFrom(start time.Time) retention {
	rule := s.lock.DefaultRetention
	return retention{rule.Mode, start.UTC().Truncate(time.Second).AddDate(int(aws.ToInt32(rule.Years)), 0, int(aws.ToInt32(rule.Days)))}
}

// bypassesGovernance trusts the header, for which the gateway requires s3:BypassGovernanceRetention.
func bypassesGovernance(ctx context.Context) bool {
	return strings.EqualFold(string(ctx.(*fasthttp.RequestCtx).Request.Header.Peek("X-Amz-Bypass-Governance-Retention")), "true")
}

// isPrecheck reports whether a handler of versitygw reads a lock to decide about a write itself. It would decide wrongly, and
// outside the key's lock, so it finds no lock.
func isPrecheck(ctx context.Context) bool { return !ctx.(*fasthttp.RequestCtx).IsGet() }

func (b *Backend) GetObjectLockConfiguration(ctx context.Context, bucket string) ([]byte, error) {
	if isPrecheck(ctx) {
		return nil, s3err.GetAPIError(s3err.ErrObjectLockConfigurationNotFound)
	}
	return b.Posix.GetObjectLockConfiguration(ctx, bucket)
}

// loadLockSettings fails for a bucket without Object Lock.
func (b *Backend) loadLockSettings(bucket string) (settings, error) {
	s, err := b.loadSettings(bucket)
	if err == nil && !s.lock.Enabled {
		return s, s3err.GetAPIError(s3err.ErrMissingObjectLockConfiguration)
	}
	return s, err
}

func (b *Backend) readLock(object location, id, attribute string) (value []byte, err error) {
	if _, err := b.loadLockSettings(object.bucket); err != nil {
		return nil, err
	}
	all, err := b.readAttributes(object, id)
	if err == nil && all[attribute] == nil {
		return nil, errNoLock
	}
	return all[attribute], err
}

func (b *Backend) GetObjectRetention(ctx context.Context, bucket, key, id string) ([]byte, error) {
	if isPrecheck(ctx) {
		return nil, s3err.GetAPIError(s3err.ErrNoSuchObjectLockConfiguration)
	}
	return b.readLock(location{bucket, key}, id, retentionAttribute)
}

func (b *Backend) GetObjectLegalHold(_ context.Context, bucket, key, id string) (*bool, error) {
	hold, err := b.readLock(location{bucket, key}, id, holdAttribute)
	return new(string(hold) != flagOff), err
}

func (b *Backend) PutObjectRetention(ctx context.Context, bucket, key, id string, document []byte) error {
	change := lockChange{new(retention), bypassesGovernance(ctx)}
	if err := json.Unmarshal(document, change.retention); err != nil {
		return err
	}
	s, err := b.loadLockSettings(bucket)
	if err != nil {
		return err
	}
	return b.changeVersion(location{bucket, key}, id, func(version *file) error {
		if err := s.checkLock(version, change, b.now()); err != nil {
			return err
		}
		return b.storeAttributes(version.stored, attributes{retentionAttribute: document})
	})
}

func (b *Backend) PutObjectLegalHold(_ context.Context, bucket, key, id string, isOn bool) error {
	if _, err := b.loadLockSettings(bucket); err != nil {
		return err
	}
	hold := flagOff
	if isOn {
		hold = flagOn
	}
	return b.changeVersion(location{bucket, key}, id, func(version *file) error {
		return b.storeAttributes(version.stored, attributes{holdAttribute: []byte(hold)})
	})
}
