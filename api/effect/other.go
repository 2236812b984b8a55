package effect

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// bucket notes whose a bucket is, and who may use it. One that another account gets is gone from the account before.
func (d *differ) bucket(was, is *iam.Bucket) {
	old, new, last := either(was, is)
	ref := func(b *iam.Bucket) iam.Ref { return iam.Ref{Account: b.Account, Kind: iam.KindBucket, Name: b.Name} }
	if was != nil && is != nil && was.Account != is.Account {
		d.begin(ref(was), "", true, false)
		d.begin(ref(is), "", false, true)
		d.trust("", is.Policy)
		return
	}
	d.begin(ref(last), "", was != nil, is != nil)
	d.trust(old.Policy, new.Policy)
}

func (d *differ) provider(was, is *iam.Provider) {
	_, _, last := either(was, is)
	d.begin(last.Ref(), "", was != nil, is != nil)
	d.changed(Details, "", was != nil && is != nil)
}

func (d *differ) profile(was, is *iam.InstanceProfile) {
	_, _, last := either(was, is)
	d.begin(last.Ref(), last.ID, was != nil, is != nil)
	d.changed(Details, "", was != nil && is != nil)
}

func (d *differ) account(was, is *iam.Account) {
	old, new, last := either(was, is)
	d.begin(iam.Ref{Account: last.ID, Kind: iam.KindRoot}, "", was != nil, is != nil)
	d.add(Works, "", lasting(old.Status == iam.Active), lasting(new.Status == iam.Active), "", "")
	d.changed(Details, "", was != nil && is != nil)
}

// request notes that a user has asked for something, or what has become of it. The access itself is an effect of its own.
func (d *differ) request(was, is *iam.AccessRequest) {
	old, new, last := either(was, is)
	d.about = Effect{Who: iam.Ref{Account: last.Account, Kind: iam.KindUser, Name: last.User}, ID: last.UserID}
	d.add(Request, last.ID, lasting(was != nil), lasting(is != nil), old.Status.String(), new.Status.String())
}

// approvers notes who is named for a bucket or folder, by unique ids with spaces between them.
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
