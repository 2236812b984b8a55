package effect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// bucket compares the owner and policy of a bucket. A bucket that moves to another account counts as deleted from the old account and
// created in the new one.
func (d *differ) bucket(was, is *iam.Bucket) {
	old, new, last := orZero(was, is)
	ref := func(b *iam.Bucket) iam.Ref { return iam.Ref{Account: b.Account, Kind: iam.KindBucket, Name: b.Name} }
	if was != nil && is != nil && was.Account != is.Account {
		d.beginSubject(ref(was), "", true, false)
		d.beginSubject(ref(is), "", false, true)
		d.addValue(Trust, "", is.Policy)
		return
	}
	d.beginSubject(ref(last), "", was != nil, is != nil)
	d.trust(old.Policy, new.Policy, old.Named, new.Named)
	d.addOpaque(CreateRequest, "", is != nil && old.CreateRequest != new.CreateRequest)
	d.addOpaque(ReadLogging, "", is == nil && old.LogsReadsSince != 0) // the fields of a deleted record are not compared otherwise
}

func (d *differ) provider(was, is *iam.Provider) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), "", was != nil, is != nil)
	if is == nil {
		return
	}
	compare(d, Client, grants[string]{lasting: old.ClientIDs}, grants[string]{lasting: new.ClientIDs})
	d.addOpaque(Thumbprints, "", !slices.Equal(old.Thumbprints, new.Thumbprints))
	d.exactTags(old.Tags, new.Tags)
	if !same(old.SignIn, new.SignIn) {
		d.add(SignIn, "", expiryIf(old.SignIn != nil), expiryIf(new.SignIn != nil), "", "changed")
	}
	d.addOpaque(SignOut, "", old.SignOut != new.SignOut && new.SignIn != nil) // otherwise it ends with the sign-in
	d.addOpaque(POSIXClaims, "", !same(old.POSIX, new.POSIX))
	d.addOpaque(MFA, "", !slices.Equal(old.MFA, new.MFA))
	d.add(Connects, "", expiryIf(was != nil && !was.Pending), expiryIf(!is.Pending), "", "")
}

// exactTags is tags for providers, whose tag keys are case-sensitive.
func (d *differ) exactTags(was, is []iam.Tag) {
	for _, t := range is {
		if !slices.Contains(was, t) {
			d.add(Tag, t.Key, 0, NoExpiry, "", t.Value)
		}
	}
	for _, t := range was {
		if !slices.ContainsFunc(is, func(other iam.Tag) bool { return other.Key == t.Key }) {
			d.add(Tag, t.Key, NoExpiry, 0, t.Value, "")
		}
	}
}

func (d *differ) profile(was, is *iam.InstanceProfile) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), last.ID, was != nil, is != nil)
	if is != nil {
		d.addValue(Role, old.Role, new.Role)
		d.tags(old.Tags, new.Tags)
	}
}

func (d *differ) account(was, is *iam.Account) {
	old, new, last := orZero(was, is)
	d.beginSubject(iam.Ref{Account: last.ID, Kind: iam.KindRoot}, "", was != nil, is != nil)
	d.add(Enabled, "", expiryIf(old.Status == iam.Active), expiryIf(new.Status == iam.Active), "", "")
	if is != nil {
		d.addValue(Alias, old.Alias, new.Alias)
		d.addOpaque(Details, "", old.Name != new.Name || old.Email != new.Email)
		d.addOpaque(Restrictions, "", old.Quotas != new.Quotas || !same(old.POSIX, new.POSIX) || !slices.Equal(old.ServiceControl, new.ServiceControl))
	}
}

// followsAccount reports whether the controls of an account match the account's record.
func (d *differ) followsAccount(was, is *iam.Controls) bool {
	_, _, last := orZero(was, is)
	if a, exists := d.after.Account(last.Account); exists {
		return same(is, a.Controls())
	}
	return d.deleted[iam.Ref{Account: last.Account, Kind: iam.KindRoot}] && (is == nil || same(is, iam.DeletedAccount(last.Account)))
}

// store compares the alias of the first account, which has no record of its own.
func (d *differ) store(was, is *iam.Store) {
	if was == nil || is == nil {
		d.addOpaque(StoreRecord, iam.TableStore.Noun(), true)
		return
	}
	d.subject.Subject = iam.Ref{Account: was.Account, Kind: iam.KindRoot}
	d.addValue(Alias, was.Alias, is.Alias)
}

// limits compares the limits of an account, bucket or user. The subject is empty for a user that is not among the records, and has no
// account for a bucket.
func (d *differ) limits(was, is *iam.Limited) {
	_, _, last := orZero(was, is)
	if id, ok := strings.CutPrefix(last.Name, iam.LimitsOfAccount("")); ok {
		d.beginCredential(iam.Ref{Account: iam.AccountID(id), Kind: iam.KindRoot})
	} else if name, ok := strings.CutPrefix(last.Name, iam.LimitsOfBucket("")); ok {
		d.subject.Subject = iam.Ref{Kind: iam.KindBucket, Name: strings.ReplaceAll(name, "+", "")}
	} else if user, ok := d.usersByLimits()[iam.Fold(last.Name)]; ok {
		d.beginCredential(user)
	}
	d.addOpaque(StoreRecord, iam.TableLimits.Noun(), true)
}

func (d *differ) usersByLimits() map[string]iam.Ref {
	if d.limited == nil {
		d.limited = map[string]iam.Ref{}
		for i := range d.records {
			if u := cmp.Or(d.records[i].After.User, d.records[i].Before.User); u != nil {
				d.limited[iam.Fold(u.LimitsName())] = u.Ref()
			}
		}
	}
	return d.limited
}

// request compares an access request and its status. The granted access is a separate effect.
func (d *differ) request(was, is *iam.AccessRequest) {
	old, new, last := orZero(was, is)
	d.beginCredential(last.Of())
	d.subject.SubjectID = last.UserID
	d.add(Request, last.ID, expiryIf(was != nil), expiryIf(is != nil), old.Status.String(), new.Status.String())
	decided := old.By != new.By || old.Changed != new.Changed || old.Answer != new.Answer || old.Ends != new.Ends
	d.addOpaque(Undeclared, "AccessRequest.By", decided && old.Status == new.Status) // a decision changes only with the status
}

// approvers compares the approvers of a bucket or folder, as space-separated unique ids.
func (d *differ) approvers(was, is *iam.Approvers) {
	old, new, last := orZero(was, is)
	d.subject = Effect{Subject: iam.Ref{Account: last.Account, Kind: iam.KindBucket, Name: last.Bucket}}
	d.add(Request, last.Prefix, NoExpiry, NoExpiry, idsOf(old), idsOf(new))
}

func idsOf(a *iam.Approvers) string {
	all := make([]string, len(a.Who))
	for i, id := range a.Who {
		all[i] = string(id)
	}
	return strings.Join(all, " ")
}
