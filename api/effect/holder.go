package effect

import (
	"slices"
	"strconv"

	"github.com/doorward/doorward/iam"
)

func (d *differ) user(was, is *iam.User) {
	old, new, last := either(was, is)
	d.begin(last.Ref(), last.ID, was != nil, is != nil)
	if was != nil && is != nil {
		d.add(Place, "", Forever, Forever, string(was.ARN()), string(is.ARN()))
	}
	d.add(Works, "", lasting(old.Status == iam.Active), lasting(new.Status == iam.Active), "", "")
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.member(old, new)
	d.text(Role, string(old.Role), string(new.Role))
	d.text(Boundary, string(old.Boundary), string(new.Boundary))
	d.tags(old.Tags, new.Tags)
	d.text(Origin, old.Origin, new.Origin)
	d.pushed(old.SCIM, new.SCIM)
	d.changed(Details, "", !samePOSIX(old.POSIX, new.POSIX))
	if is != nil {
		d.text(Directory, old.DN, new.DN)
		d.changed(Person, "", old.Person != new.Person || was != nil && was.ID != is.ID)
		d.changed(SignedIn, "", old.SignedIn != new.SignedIn || old.Left != new.Left)
	}
}

func samePOSIX(a, b *iam.POSIX) bool {
	return a == b || a != nil && b != nil && *a == *b
}

func (d *differ) group(was, is *iam.Group) {
	old, new, last := either(was, is)
	d.begin(last.Ref(), last.ID, was != nil, is != nil)
	if was != nil && is != nil {
		d.add(Place, "", Forever, Forever, string(was.ARN()), string(is.ARN()))
	}
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.text(Origin, old.Origin, new.Origin)
	d.pushed(old.SCIM, new.SCIM)
	if is != nil {
		d.text(Directory, old.DN, new.DN)
	}
}

func (d *differ) role(was, is *iam.Role) {
	old, new, last := either(was, is)
	d.begin(last.Ref(), last.ID, was != nil, is != nil)
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.text(Boundary, string(old.Boundary), string(new.Boundary))
	d.trust(old.Trust, new.Trust, old.Named, new.Named)
	d.tags(old.Tags, new.Tags)
	d.text(Origin, old.Origin, new.Origin)
	d.changed(Details, "", old.MaxSession != new.MaxSession || old.Description != new.Description)
	d.changed(Undeclared, "Role.POSIX", is != nil && !samePOSIX(old.POSIX, new.POSIX)) // no call sets them
}

func (d *differ) policy(was, is *iam.Policy) {
	old, new, last := either(was, is)
	d.begin(last.Ref(), last.ID, was != nil, is != nil)
	d.text(Document, old.DefaultDocument(), new.DefaultDocument())
	d.changed(Default, "", old.Default != new.Default && old.DefaultDocument() == new.DefaultDocument())
	d.versions(old, new)
	d.tags(old.Tags, new.Tags)
	d.text(Origin, old.Origin, new.Origin)
}

// versions compares the versions that are added and deleted. A new default version with a different text is reported as [Document].
func (d *differ) versions(was, is *iam.Policy) {
	has := func(p *iam.Policy, v iam.PolicyVersion) bool {
		return slices.ContainsFunc(p.Versions, func(other iam.PolicyVersion) bool { return other.Number == v.Number && other.Document == v.Document })
	}
	for _, v := range is.Versions {
		if !has(was, v) && (v.Number != is.Default || v.Document == was.DefaultDocument()) {
			d.add(Version, strconv.Itoa(int(v.Number)), 0, Forever, "", v.Document)
		}
	}
	for _, v := range was.Versions {
		if !has(is, v) {
			d.add(Version, strconv.Itoa(int(v.Number)), Forever, 0, v.Document, "")
		}
	}
}

// grants holds a subject's permanent and expiring attachments or memberships.
type had[S ~string] struct {
	lasting []S
	until   []iam.Until[S]
}

func (h had[S]) names() []S { return iam.NamesUntil(h.lasting, h.until) }

func (h had[S]) end(name S) iam.Time {
	if slices.Contains(h.lasting, name) {
		return Forever
	}
	switch i := slices.IndexFunc(h.until, func(u iam.Until[S]) bool { return u.Name == name }); {
	case i < 0:
		return 0
	case h.until[i].Expires <= 0: // no call stores this, and it must not be mistaken for absence
		return Forever
	default:
		return h.until[i].Expires
	}
}

// compare adds an effect for each item that is added or removed, or whose expiration changes.
func compare[S ~string](d *differ, what What, was, is had[S]) {
	for _, name := range is.names() {
		d.add(what, string(name), was.end(name), is.end(name), "", "")
	}
	for _, name := range was.names() {
		if is.end(name) == 0 {
			d.add(what, string(name), was.end(name), 0, "", "")
		}
	}
}

func (d *differ) attached(was, is []iam.ARN, wasUntil, isUntil []iam.Until[iam.ARN]) {
	if !slices.Equal(was, is) || !slices.Equal(wasUntil, isUntil) {
		compare(d, Attached, had[iam.ARN]{was, wasUntil}, had[iam.ARN]{is, isUntil})
	}
}

// member compares the groups of a user, by their current names.
func (d *differ) member(was, is *iam.User) {
	if slices.Equal(was.Groups, is.Groups) && slices.Equal(was.GroupsUntil, is.GroupsUntil) {
		return
	}
	before := had[string]{was.Groups, was.GroupsUntil}
	if len(d.now) > 0 {
		before = had[string]{slices.Clone(was.Groups), slices.Clone(was.GroupsUntil)}
		for i := range before.lasting {
			before.lasting[i] = d.groupNow(before.lasting[i])
		}
		for i := range before.until {
			before.until[i].Name = d.groupNow(before.until[i].Name)
		}
	}
	compare(d, Member, before, had[string]{is.Groups, is.GroupsUntil})
}

func (d *differ) groupNow(name string) string {
	if to, renamed := d.now[folded(iam.Ref{Account: d.about.Who.Account, Kind: iam.KindGroup, Name: name})]; renamed {
		return to.Name
	}
	return name
}

func (d *differ) inline(was, is []iam.InlinePolicy) {
	if slices.Equal(was, is) {
		return
	}
	text := func(list []iam.InlinePolicy, name string) string {
		if i := slices.IndexFunc(list, func(p iam.InlinePolicy) bool { return p.Name == name }); i >= 0 {
			return list[i].Document
		}
		return ""
	}
	for _, p := range is {
		old := text(was, p.Name)
		d.add(Inline, p.Name, lasting(old != ""), Forever, old, p.Document)
	}
	for _, p := range was {
		if text(is, p.Name) == "" {
			d.add(Inline, p.Name, Forever, 0, p.Document, "")
		}
	}
}

func (d *differ) tags(was, is []iam.Tag) {
	if slices.Equal(was, is) {
		return
	}
	find := func(list []iam.Tag, key string) (value string, until iam.Time) {
		if i := slices.IndexFunc(list, func(t iam.Tag) bool { return iam.Fold(t.Key) == iam.Fold(key) }); i >= 0 {
			return list[i].Value, Forever
		}
		return "", 0
	}
	for _, t := range is {
		old, until := find(was, t.Key)
		if old == t.Value && !slices.Contains(was, t) { // set again, with the key in another case
			old, until = "", 0
		}
		d.add(Tag, t.Key, until, Forever, old, t.Value)
	}
	for _, t := range was {
		if _, until := find(is, t.Key); until == 0 {
			d.add(Tag, t.Key, Forever, 0, t.Value, "")
		}
	}
}

// trust compares a trust policy or bucket policy. It ignores changes that only follow the renames of principals.
func (d *differ) trust(was, is string, wasNamed, isNamed *iam.Names) {
	if was == is && same(wasNamed, isNamed) {
		return
	}
	was, wasNamed = d.arns.rename(was, wasNamed)
	d.text(Trust, was, is)
	d.changed(Named, "", was == is && !same(wasNamed, isNamed))
}

func (d *differ) pushed(was, is *iam.SCIM) {
	if was.Equal(is) {
		return
	}
	old, new, _ := either(was, is)
	d.text(Token, string(old.Token), string(new.Token))
	a, b := *old, *new
	a.Token, b.Token = nil, nil
	d.changed(Pushed, "", !a.Equal(&b))
}
