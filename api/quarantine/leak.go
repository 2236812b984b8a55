package quarantine

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// leak is a leaked access key or session, which need not exist any more, or the sign-ins of a person.
type leak struct {
	iam.Issuer         // of a person, only the account
	person     *person // nil for a key or session
	since      iam.Time
	created    iam.Time     // of the ID, not of its secret; zero: unknown
	holder     iam.Holder   // zero: unknown
	formerUser iam.UniqueID // of a deleted key, as [iam.Holder.User]; empty: unknown
	// suspects are the holder's keys whose issuer is unknown, and that the leaked credential may have issued.
	suspects map[iam.AccessKeyID]bool
	// enabled are the disabled keys that the leak has enabled, each with the time. Its holder may know their secrets.
	enabled  map[iam.AccessKeyID]iam.Time
	identity *authz.Identity // of the session, or of the user of the key, which may be disabled; nil: unknown
}

func newLeak(v *state.View, account iam.AccountID, id iam.AccessKeyID, since iam.Time) *leak {
	l := &leak{Issuer: iam.Issuer{Account: account, Key: id}, since: since, suspects: map[iam.AccessKeyID]bool{}}
	if s, ok := v.Session(id); ok && s.Parent.Account == account {
		l.created, l.holder = s.Issued, ancestry.HolderOf(s)
		l.identity, _ = authz.Resolve(v, id)
		l.addSuspects(v, max(since, s.Issued))
	}
	k, ok := v.AccessKey(id)
	if !ok || k.Owner.Account != account {
		return l
	}
	l.Issuer, l.created, l.holder = ancestry.AsIssuer(v, k), k.Created, ancestry.HolderOfOwner(v, k.Owner)
	owner := k.Owner
	if u := ancestry.UserOf(v, owner); u != nil {
		owner = u.Ref()
	}
	l.identity, _ = authz.ResolveRef(v, owner)
	if sa, ok := v.ServiceAccount(id); ok { // which cannot create its user's service accounts
		l.created = sa.Created
		return l
	}
	if u := ancestry.UserOf(v, k.Owner); u != nil && k.Password {
		l.created = u.Created
	}
	l.addSuspects(v, max(since, l.created))
	return l
}

func (l *leak) addSuspects(v *state.View, since iam.Time) {
	for k := range v.KeysWithin(l.Account, nil) {
		if k.Ancestry == nil && k.Created >= since && k.ID != l.Key && l.isOwnedBy(ancestry.UserOf(v, k.Owner)) {
			l.suspects[k.ID] = true
		}
	}
}

// findEnabled finds the keys that the leak has enabled, also through the credentials that it has issued or enabled.
func (l *leak) findEnabled(v *state.View) {
	var candidates []*iam.AccessKey
	for k := range v.KeysWithin(l.Account, nil) {
		if k.EnabledBy != nil && k.ID != l.Key {
			candidates = append(candidates, k)
		}
	}
	l.enabled = map[iam.AccessKeyID]iam.Time{}
	for known := -1; known < len(l.enabled); {
		known = len(l.enabled)
		for _, k := range candidates {
			if by := k.EnabledBy.Issuers; slices.ContainsFunc(by, l.hasIssued) {
				l.enabled[k.ID] = by[len(by)-1].At
			}
		}
	}
}

// hasIssued reports whether an issuer is the leaked credential, or a key that it has enabled, within the period of the leak.
func (l *leak) hasIssued(i iam.Issuer) bool {
	since, isEnabled := l.enabled[i.Key]
	return l.is(i) && i.At >= l.since || isEnabled && i.Account == l.Account && i.At >= since
}

func (l *leak) isOwnedBy(u *iam.User) bool { return u != nil && ancestry.BelongsTo(&l.holder, u) }

// reaches reports whether the leak may have issued a credential. doubt is empty if it certainly has.
func (l *leak) reaches(id iam.AccessKeyID, account iam.AccountID, a *iam.Ancestry, lineage func() iam.Lineage) (doubt string, isReached bool) {
	unknown := "its issuer is unknown, because it or its issuer was created before cluster version 13"
	if l.person != nil {
		unknown = "an earlier release did not record whose sign-in issued it"
	}
	switch {
	case l.hasID(id):
		return "", account == l.Account
	case a != nil && slices.ContainsFunc(a.Issuers, l.hasIssued):
		return "", true
	case l.enabled[id] != 0:
		return "it was disabled, and the leaked credential enabled it", true
	case a == nil, l.suspects[id]:
		return unknown, l.suspects[id]
	case slices.ContainsFunc(a.Issuers, func(i iam.Issuer) bool { return l.suspects[i.Key] && i.Account == l.Account }):
		return unknown, true
	}
	return "its earliest issuers are no longer recorded", a.Truncated >= l.earliest() && account == l.Account && l.mayBeIn(lineage())
}

func (l *leak) hasID(id iam.AccessKeyID) bool { return id != "" && id == l.Key }

// hasIssuedFormer is [leak.reaches] for a key in the history, with the ID of its user. Doubt does not count for an unknown leak, whose ID
// may be mistyped.
func (l *leak) hasIssuedFormer(k *iam.AccessKey, owner iam.UniqueID) bool {
	if l.person != nil && isUntraced(k, l.since) && slices.ContainsFunc(l.person.users, func(u *iam.User) bool { return u.ID == owner }) {
		return true
	}
	doubt, isReached := l.reaches(k.ID, k.Owner.Account, k.Ancestry, func() iam.Lineage { return ancestry.LineageOfKey(k) })
	return isReached && (doubt == "" || l.holder.Account != "" || l.formerUser != "")
}

// earliest returns the first time at which the leak can have issued a credential that counts. It is never zero.
func (l *leak) earliest() iam.Time { return max(l.since, l.created, 1) }

// mayBeIn reports whether the leaked credential can be among the issuers that a long ancestry has dropped.
func (l *leak) mayBeIn(lineage iam.Lineage) bool {
	if l.person != nil { // a lineage has no user for a sign-in
		return lineage.UnknownUntil >= l.earliest()
	}
	user := cmp.Or(l.holder.User, l.formerUser)
	return user == "" || slices.Contains(lineage.Users, user) || lineage.UnknownUntil >= l.earliest()
}

// is reports whether an issuer is the leaked credential. A name-and-password key is identified by its user.
func (l *leak) is(i iam.Issuer) bool {
	if l.person != nil {
		return i.Account == l.Account && l.person.is(i)
	}
	if l.User != "" {
		return i.Account == l.Account && i.User == l.User
	}
	return i.Account == l.Account && i.Key == l.Key
}
