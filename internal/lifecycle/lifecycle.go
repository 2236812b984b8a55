// Package lifecycle has the lifecycle rules that Doorward's file server applies: their parser, the permissions that they need, and
// the time at which they expire an object.
package lifecycle

import (
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
)

// Rule expires data whose key has a prefix. A zero number of days means that the rule lacks that action.
type Rule struct {
	ID      string // can be empty
	Enabled bool
	Prefix  string

	Days                      int  // of a current object, and of a delete marker that is the only version of its key
	ExpiredObjectDeleteMarker bool // removes a delete marker that is the only version of its key
	NoncurrentDays            int  // of an old version
	NewerNoncurrentVersions   int  // the number of the newest old versions that NoncurrentDays spares
	UploadDays                int  // of an incomplete multipart upload
}

// Rules are in the order of their document.
type Rules []Rule

// Covers reports whether the rule is enabled, and applies to a key.
func (r Rule) Covers(key string) bool { return r.Enabled && strings.HasPrefix(key, r.Prefix) }

// Folder returns the prefix up to and including its last slash. It is empty for the whole bucket.
func (r Rule) Folder() string { return r.Prefix[:strings.LastIndexByte(r.Prefix, '/')+1] }

// Actions returns the permissions that the rule's author needs on every object of [Rule.Folder]. A disabled rule needs none.
func (r Rule) Actions() (actions []s3.Action) {
	if !r.Enabled {
		return nil
	}
	if r.Days > 0 {
		actions = append(actions, s3.DeleteObject)
	}
	if r.NoncurrentDays > 0 || r.ExpiredObjectDeleteMarker {
		actions = append(actions, s3.DeleteObjectVersion)
	}
	if r.UploadDays > 0 {
		actions = append(actions, s3.AbortMultipartUpload)
	}
	return actions
}

// FindExpiration returns when the first rule expires a current object whose age counts from since. ok is false if none does.
func (rules Rules) FindExpiration(key string, since time.Time) (date time.Time, id string, ok bool) {
	var days int
	for _, r := range rules {
		if r.Covers(key) && r.Days > 0 && (!ok || r.Days < days) {
			days, id, ok = r.Days, r.ID, true
		}
	}
	return Expiration(since, days), id, ok
}

// Expiration returns the first midnight UTC that is more than a number of days after since.
func Expiration(since time.Time, days int) time.Time {
	year, month, day := since.UTC().Date()
	return time.Date(year, month, day+days+1, 0, 0, 0, 0, time.UTC)
}
