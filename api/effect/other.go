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
	old, new, last := either(was, is)
	ref := func(b *iam.Bucket) iam.Ref { return iam.Ref{Account: b.Account, Kind: iam.KindBucket, Name: b.Name} }
	if was != nil && is != nil && was.Account != is.Account {
		d.begin(ref(was), "", true, false)
		d.begin(ref(is), "", false, true)
		d.text(Trust, "", is.Policy)
		return
	}
	d.begin(ref(last), "", was != nil, is != nil)
	d.trust(old.Policy, new.Policy, old.Named, new.Named)
	d.changed(Details, "", is != nil && old.CreateRequest != new.CreateRequest)
}

func (d *differ) provider(was, is *iam.Provider) {
	old, new, last := either(was, is)
	if d.begin(last.Ref(), "", was != nil, is != nil); is == nil {
		return
	}
	compare(d, Client, had[string]{lasting: old.ClientIDs}, had[string]{lasting: new.ClientIDs})
	d.changed(Thumbprints, "", !slices.Equal(old.Thumbprints, new.Thumbprints))
	d.exactTags(old.Tags, new.Tags)
	if !same(old.SignIn, new.SignIn) {
		d.add(SignIn, "", lasting(old.SignIn != nil), lasting(new.SignIn != nil), "", "changed")
	}
	d.add(Connects, "", lasting(was != nil && !was.Pending), lasting(!is.Pending), "", "")
}

// exactTags is tags for providers, whose tag keys are case-sensitive.
func (d *differ) exactTags(was, is []iam.Tag) {
	for _, t := range is {
		if !slices.Contains(was, t) {
			d.add(Tag, t.Key, 0, Forever, "", t.Value)
		}
	}
	for _, t := range was {
		if !slices.ContainsFunc(is, func(other iam.Tag) bool { return other.Key == t.Key }) {
			d.add(Tag, t.Key, Forever, 0, t.Value, "")
		}
	}
}

func (d *differ) profile(was, is *iam.InstanceProfile) {
	old, new, last := either(was, is)
	if d.begin(last.Ref(), last.ID, was != nil, is != nil); is != nil {
		d.text(Role, old.Role, new.Role)
		d.tags(old.Tags, new.Tags)
	}
}

func (d *differ) account(was, is *iam.Account) {
	old, new, last := either(was, is)
	d.begin(iam.Ref{Account: last.ID, Kind: iam.KindRoot}, "", was != nil, is != nil)
	d.add(Works, "", lasting(old.Status == iam.Active), lasting(new.Status == iam.Active), "", "")
	if is != nil {
		d.text(Alias, old.Alias, new.Alias)
		d.changed(Details, "", old.Name != new.Name || old.Email != new.Email || old.Quotas != new.Quotas || !slices.Equal(old.ServiceControl, new.ServiceControl))
	}
}

// followsAccount reports whether the controls of an account match the account's record.
func (d *differ) followsAccount(was, is *iam.Controls) bool {
	_, _, last := either(was, is)
	if a, exists := d.after.Account(last.Account); exists {
		return same(is, a.Controls())
	}
	return d.gone[iam.Ref{Account: last.Account, Kind: iam.KindRoot}] && (is == nil || same(is, iam.DeletedAccount(last.Account)))
}

// store compares the alias of the first account, which has no record of its own.
func (d *differ) store(was, is *iam.Store) {
	if was == nil || is == nil {
		d.changed(Kept, iam.TableStore.Noun(), true)
		return
	}
	d.about.Who = iam.Ref{Account: was.Account, Kind: iam.KindRoot}
	d.text(Alias, was.Alias, is.Alias)
}

// limits compares the limits of an account, bucket or user. The subject is empty for a user that is not among the records, and has no
// account for a bucket.
func (d *differ) limits(was, is *iam.Limited) {
	_, _, last := either(was, is)
	if id, ok := strings.CutPrefix(last.Name, iam.LimitsOfAccount("")); ok {
		d.of(iam.Ref{Account: iam.AccountID(id), Kind: iam.KindRoot})
	} else if name, ok := strings.CutPrefix(last.Name, iam.LimitsOfBucket("")); ok {
		d.about.Who = iam.Ref{Kind: iam.KindBucket, Name: strings.ReplaceAll(name, "+", "")}
	} else if user, ok := d.usersByLimits()[iam.Fold(last.Name)]; ok {
		d.of(user)
	}
	d.changed(Kept, iam.TableLimits.Noun(), true)
}

func (d *differ) usersByLimits() map[string]iam.Ref {
	if d.limited == nil {
		d.limited = map[string]iam.Ref{}
		for i := range d.records {
			if u := cmp.Or(d.records[i].Is.User, d.records[i].Was.User); u != nil {
				d.limited[iam.Fold(u.LimitsName())] = u.Ref()
			}
		}
	}
	return d.limited
}

// request compares an access request and its status. The granted access is a separate effect.
func (d *differ) request(was, is *iam.AccessRequest) {
	old, new, last := either(was, is)
	d.of(last.Of())
	d.about.ID = last.UserID
	d.add(Request, last.ID, lasting(was != nil), lasting(is != nil), old.Status.String(), new.Status.String())
	decided := old.By != new.By || old.Changed != new.Changed || old.Answer != new.Answer || old.Ends != new.Ends
	d.changed(Undeclared, "AccessRequest.By", decided && old.Status == new.Status) // a decision changes only with the status
}

// approvers compares the approvers of a bucket or folder, as space-separated unique ids.
func (d *differ) approvers(was, is *iam.Approvers) {
	old, new, last := either(was, is)
	d.about = Effect{Who: iam.Ref{Account: last.Account, Kind: iam.KindBucket, Name: last.Bucket}}
	d.add(Request, last.Prefix, Forever, Forever, idsOf(old), idsOf(new))
}

func idsOf(a *iam.Approvers) string {
	all := make([]string, len(a.Who))
	for i, id := range a.Who {
		all[i] = string(id)
	}
	return strings.Join(all, " ")
}
