package sidecar

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// revocations records when access keys, sessions, users and accounts were last disabled or deleted. A view does not show that: a new
// secret enables a quarantined key, and a revoked session is as absent as an expired one. The records are only in memory.
type revocations struct {
	mu           sync.Mutex
	newer, older map[subject]revocation
}

// subject is an access key, a session, a user or an account, by its ID.
type subject struct {
	table iam.Table
	id    string
}

type revocation struct {
	index iam.Index
	// A name-and-password key gets a new ID when its user is renamed, which does not revoke it.
	renamedAt iam.Index
	newID     string
}

const (
	maxRevocations = 1 << 16 // in each of the two maps
	// clockTolerance is how far the clock of the node that deletes expired sessions can be ahead.
	clockTolerance = 10 * time.Second
)

var errRevoked = &sigv4.Error{Code: sigv4.InvalidAccessKeyID, Status: 403, Message: "Your credentials were revoked during the upload."}

// record adds the revocations among the changes that lead from a view to index.
func (r *revocations) record(before *state.View, index iam.Index, changes []iam.Change, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n := range changes {
		s, newID := findRevoked(before, &changes[n], changes, now)
		if s.id == "" {
			continue
		}
		entry := r.findLocked(s)
		if newID == "" {
			entry.index = index
		} else {
			entry.renamedAt, entry.newID = index, strings.Clone(newID)
		}
		if r.newer == nil || len(r.newer) == maxRevocations {
			r.older, r.newer = r.newer, map[subject]revocation{}
		}
		r.newer[subject{s.table, strings.Clone(s.id)}] = entry
	}
}

// findRevoked returns the subject that c, one of all, revokes, or the zero value. If c only renames a key, it also returns the new ID.
func findRevoked(before *state.View, c *iam.Change, all []iam.Change, now time.Time) (_ subject, newID string) {
	switch {
	case c.AccessKey != nil && c.AccessKey.Status != iam.Active: // the key of a service account has the account's status
		return subject{iam.TableAccessKeys, string(c.AccessKey.ID)}, ""
	case c.User != nil && c.User.Status != iam.Active:
		return subject{iam.TableUsers, string(c.User.ID)}, ""
	case c.Controls != nil && c.Controls.Disabled:
		return subject{iam.TableControls, string(c.Controls.Account)}, ""
	case c.Delete == nil:
	case c.Delete.Table == iam.TableAccessKeys: // also when its user is deleted
		return subject{iam.TableAccessKeys, c.Delete.Name}, findNewKeyID(before, c.Delete.Name, all)
	case c.Delete.Table == iam.TableSessions:
		if s, ok := before.Session(iam.AccessKeyID(c.Delete.Name)); ok && s.Expires > iam.At(now.Add(clockTolerance)) {
			return subject{iam.TableSessions, c.Delete.Name}, ""
		}
	}
	return subject{}, ""
}

// findNewKeyID returns the new ID of a name-and-password key whose user the changes rename, and otherwise "".
func findNewKeyID(before *state.View, id string, changes []iam.Change) string {
	key, ok := before.AccessKey(iam.AccessKeyID(id))
	if !ok || key.Owner.Name != id {
		return ""
	}
	user, ok := before.User(key.Owner.Account, key.Owner.Name) // the owner can also be a service account
	if !ok {
		return ""
	}
	renamed := slices.IndexFunc(changes, func(c iam.Change) bool { return c.User != nil && c.User.ID == user.ID && c.User.Name != id })
	if renamed < 0 {
		return ""
	}
	for n := range changes {
		if k := changes[n].AccessKey; k != nil && k.Owner == changes[renamed].User.Ref() && !hasKey(before, string(k.ID)) {
			return string(k.ID) // the new name, unless another account uses that
		}
	}
	return ""
}

func hasKey(v *state.View, id string) bool {
	_, ok := v.AccessKey(iam.AccessKeyID(id))
	return ok
}

// dropAfter removes the records that are newer than a snapshot. After a restore, they belong to another history.
func (r *revocations) dropAfter(index iam.Index) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isNewer := func(_ subject, entry revocation) bool { return max(entry.index, entry.renamedAt) > index }
	maps.DeleteFunc(r.newer, isNewer)
	maps.DeleteFunc(r.older, isNewer)
}

func (r *revocations) find(table iam.Table, id string) revocation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.findLocked(subject{table, id})
}

func (r *revocations) findLocked(s subject) revocation {
	if entry, ok := r.newer[s]; ok {
		return entry
	}
	return r.older[s]
}

// isRevoked reports whether the credential of a running request was revoked after the request was allowed. An expiration, a new
// secret and a change of policies do not count.
func (i *inquiry) isRevoked() bool {
	c := i.request.Running.Unpack()
	isRecorded := func(table iam.Table, id string) bool {
		return i.authorizer.revocations.find(table, id).index > i.request.MinIndex
	}
	if isRecorded(iam.TableUsers, c.PrincipalID) || isRecorded(iam.TableUsers, c.OriginID) {
		return true
	}
	if isRecorded(iam.TableControls, c.Account) || isRecorded(iam.TableControls, string(iam.ARN(c.Origin).Account())) {
		return true
	}
	// A quarantine does not find an expired session, so its issuer is checked instead.
	for _, id := range slices.Backward(append(strings.Fields(c.Issuers), c.AccessKey)) {
		if !strings.HasPrefix(id, "ASIA") || hasKey(i.view.View, id) || isRecorded(iam.TableAccessKeys, id) { // a user's name can have that prefix
			return i.isKeyRevoked(id, i.request.MinIndex)
		}
		if isRecorded(iam.TableSessions, id) {
			return true
		}
		if who := callersOf(i.view).find(i.view.View, iam.AccessKeyID(id)); who != nil && who.identity.Expires > i.now {
			return who.isDisabled()
		}
	}
	return false
}

// isKeyRevoked reports whether a long-term key was revoked after an index, or is unusable now. The view shows what the records
// lack after a snapshot or a restart.
func (i *inquiry) isKeyRevoked(id string, since iam.Index) bool {
	switch entry := i.authorizer.revocations.find(iam.TableAccessKeys, id); {
	case entry.index > since:
		return true
	case entry.renamedAt > since && entry.renamedAt <= i.view.Index():
		return i.isKeyRevoked(entry.newID, entry.renamedAt)
	}
	who := callersOf(i.view).find(i.view.View, iam.AccessKeyID(id))
	return who == nil || who.isDisabled()
}

// isDisabled reports whether the caller is unusable for a reason other than its expiration.
func (c *caller) isDisabled() bool { return c.identity.Refused(0) != authz.NoFault }
