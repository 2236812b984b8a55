package private

import (
	"cmp"
	"net/http"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

const lockedMessage = "Access Denied because object protected by object lock." // as at S3, because clients search for it

var (
	errLocked       = fault.AccessDenied(lockedMessage)
	errLockedByRule = fault.AccessDenied(lockedMessage + " The version has no retention of its own, so the default retention of the bucket applies.")
	errNoLock       = fault.New("NoSuchObjectLockConfiguration", http.StatusNotFound, "The version has no such lock.")
)

// lockChange is the removal of a version, or a new retention for it.
type lockChange struct {
	retention *call.Retention // nil for a removal
	bypasses  bool            // governance mode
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
	var present call.Retention
	if err := version.attributes.decode(retentionAttribute, &present); err != nil {
		return err
	}
	denial := errLocked
	if s.isRuleFor(version) { // unlike S3: earlier releases stored no default retention, and a moved bucket has lost it
		present = s.retentionFrom(later(version.modified(), s.lock.CreatedAt))
		denial = errLockedByRule
	}
	hasEnded := !now.Before(present.RetainUntilDate)
	isBypassed := change.bypasses && present.Mode == call.Governance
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

func (s settings) retentionFrom(start time.Time) call.Retention {
	rule, none := s.lock.DefaultRetention, new(0)
	end := start.UTC().Truncate(time.Second).AddDate(*cmp.Or(rule.Years, none), 0, *cmp.Or(rule.Days, none))
	return call.Retention{Mode: rule.Mode, RetainUntilDate: end}
}

// loadLockSettings fails for a bucket without Object Lock.
func (b *Backend) loadLockSettings(bucket string) (settings, error) {
	s, err := b.loadSettings(b.dirs.bucket(bucket))
	if err == nil && !s.lock.Enabled {
		return s, fault.ErrLockDisabled
	}
	return s, err
}

// readLock returns the attributes of a version that has a lock of one kind.
func (b *Backend) readLock(name call.Name, attribute string) (attributes, error) {
	if _, err := b.loadLockSettings(name.Bucket); err != nil {
		return nil, err
	}
	all, err := b.readAttributes(name)
	if err == nil && all[attribute] == nil {
		return nil, errNoLock
	}
	return all, err
}

// ReadRetention implements [fileserver.VersionsAndRules].
func (b *Backend) ReadRetention(r *call.Request) (own call.Retention, _ error) {
	all, err := b.readLock(r.Name, retentionAttribute)
	if err == nil {
		err = all.decode(retentionAttribute, &own)
	}
	return own, err
}

// ReadHold reports a damaged attribute as a hold, as [settings.checkLock] treats it.
func (b *Backend) ReadHold(r *call.Request) (call.Hold, error) {
	all, err := b.readLock(r.Name, holdAttribute)
	return cmp.Or(holdStatuses[string(all[holdAttribute])], call.HoldOn), err
}

// WriteRetention implements [fileserver.VersionsAndRules].
func (b *Backend) WriteRetention(r *call.Request, wanted call.Retention) error {
	s, err := b.loadLockSettings(r.Bucket)
	if err != nil {
		return err
	}
	changed := attributes{}
	if err := changed.encode(retentionAttribute, wanted); err != nil {
		return err
	}
	return b.changeVersion(r.Name, func(version *file) error {
		if err := s.checkLock(version, lockChange{&wanted, r.BypassesGovernance}, b.now()); err != nil {
			return err
		}
		return b.storeAttributes(version.stored, changed)
	})
}

// WriteHold implements [fileserver.VersionsAndRules].
func (b *Backend) WriteHold(r *call.Request, hold call.Hold) error {
	if _, err := b.loadLockSettings(r.Bucket); err != nil {
		return err
	}
	return b.changeVersion(r.Name, func(version *file) error {
		return b.store.set(version.stored, holdAttribute, encodeFlag(hold == call.HoldOn))
	})
}
