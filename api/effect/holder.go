package effect

import (
	"slices"
	"strconv"

	"github.com/doorward/doorward/iam"
)

func (d *differ) user(was, is *iam.User) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), last.ID, was != nil, is != nil)
	if was != nil && is != nil {
		d.add(ARN, "", NoExpiry, NoExpiry, string(was.ARN()), string(is.ARN()))
	}
	d.add(Enabled, "", expiryIf(old.Status == iam.Active), expiryIf(new.Status == iam.Active), "", "")
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.member(old, new)
	d.addValue(Role, string(old.Role), string(new.Role))
	d.addValue(Boundary, string(old.Boundary), string(new.Boundary))
	d.tags(old.Tags, new.Tags)
	d.addValue(Origin, old.Origin, new.Origin)
	d.compareSCIM(old.SCIM, new.SCIM)
	d.addOpaque(POSIX, "", !samePOSIX(old.POSIX, new.POSIX))
	if is != nil {
		d.addValue(Directory, old.DN, new.DN)
		d.addOpaque(Person, "", old.Person != new.Person || was != nil && was.ID != is.ID)
		d.addOpaque(SignedIn, "", old.SignedIn != new.SignedIn || old.Left != new.Left)
	}
}

func samePOSIX(a, b *iam.POSIX) bool {
	return a == b || a != nil && b != nil && *a == *b
}

func (d *differ) group(was, is *iam.Group) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), last.ID, was != nil, is != nil)
	if was != nil && is != nil {
		d.add(ARN, "", NoExpiry, NoExpiry, string(was.ARN()), string(is.ARN()))
	}
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.addValue(Origin, old.Origin, new.Origin)
	d.compareSCIM(old.SCIM, new.SCIM)
	d.mappings(old.SSO, new.SSO)
	if is != nil {
		d.addValue(Directory, old.DN, new.DN)
	}
}

func (d *differ) role(was, is *iam.Role) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), last.ID, was != nil, is != nil)
	d.attached(old.Attached, new.Attached, old.AttachedUntil, new.AttachedUntil)
	d.inline(old.Inline, new.Inline)
	d.addValue(Boundary, string(old.Boundary), string(new.Boundary))
	d.trust(old.Trust, new.Trust, old.Named, new.Named)
	d.tags(old.Tags, new.Tags)
	d.addValue(Origin, old.Origin, new.Origin)
	d.addOpaque(Details, "", old.Description != new.Description)
	d.addOpaque(SessionDuration, "", old.MaxSession != new.MaxSession)
	d.addOpaque(POSIX, "", is != nil && !samePOSIX(old.POSIX, new.POSIX)) // no rule allows it, because no call sets them
}

func (d *differ) policy(was, is *iam.Policy) {
	old, new, last := orZero(was, is)
	d.beginSubject(last.Ref(), last.ID, was != nil, is != nil)
	d.addValue(Document, old.DefaultDocument(), new.DefaultDocument())
	d.addOpaque(Default, "", old.Default != new.Default && old.DefaultDocument() == new.DefaultDocument())
	d.versions(old, new)
	d.tags(old.Tags, new.Tags)
	d.addValue(Origin, old.Origin, new.Origin)
}

// versions compares the versions that are added and deleted. A new default version with a different text is reported as [Document].
func (d *differ) versions(was, is *iam.Policy) {
	has := func(p *iam.Policy, v iam.PolicyVersion) bool {
		return slices.ContainsFunc(p.Versions, func(other iam.PolicyVersion) bool { return other.Number == v.Number && other.Document == v.Document })
	}
	for _, v := range is.Versions {
		if !has(was, v) && (v.Number != is.Default || v.Document == was.DefaultDocument()) {
			d.add(Version, strconv.Itoa(int(v.Number)), 0, NoExpiry, "", v.Document)
		}
	}
	for _, v := range was.Versions {
		if !has(is, v) {
			d.add(Version, strconv.Itoa(int(v.Number)), NoExpiry, 0, v.Document, "")
		}
	}
}

// grants holds a subject's permanent and expiring attachments or memberships.
type grants[S ~string] struct {
	lasting []S
	until   []iam.Until[S]
}

func (h grants[S]) names() []S { return iam.NamesUntil(h.lasting, h.until) }

func (h grants[S]) end(name S) iam.Time {
	if slices.Contains(h.lasting, name) {
		return NoExpiry
	}
	switch i := slices.IndexFunc(h.until, func(u iam.Until[S]) bool { return u.Name == name }); {
	case i < 0:
		return 0
	case h.until[i].Expires <= 0: // no call stores this, and it must not be mistaken for absence
		return NoExpiry
	default:
		return h.until[i].Expires
	}
}

// compare adds an effect for each item that is added or removed, or whose expiration changes.
func compare[S ~string](d *differ, what Aspect, was, is grants[S]) {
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
		compare(d, Attached, grants[iam.ARN]{was, wasUntil}, grants[iam.ARN]{is, isUntil})
	}
}

// member compares the groups of a user, by their current names.
func (d *differ) member(was, is *iam.User) {
	if slices.Equal(was.Groups, is.Groups) && slices.Equal(was.GroupsUntil, is.GroupsUntil) {
		return
	}
	before := grants[string]{was.Groups, was.GroupsUntil}
	if len(d.renamedTo) > 0 {
		before = grants[string]{slices.Clone(was.Groups), slices.Clone(was.GroupsUntil)}
		for i := range before.lasting {
			before.lasting[i] = d.groupNow(before.lasting[i])
		}
		for i := range before.until {
			before.until[i].Name = d.groupNow(before.until[i].Name)
		}
	}
	compare(d, Member, before, grants[string]{is.Groups, is.GroupsUntil})
}

func (d *differ) groupNow(name string) string {
	if to, renamed := d.renamedTo[folded(iam.Ref{Account: d.subject.Subject.Account, Kind: iam.KindGroup, Name: name})]; renamed {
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
		d.add(Inline, p.Name, expiryIf(old != ""), NoExpiry, old, p.Document)
	}
	for _, p := range was {
		if text(is, p.Name) == "" {
			d.add(Inline, p.Name, NoExpiry, 0, p.Document, "")
		}
	}
}

func (d *differ) tags(was, is []iam.Tag) {
	if slices.Equal(was, is) {
		return
	}
	find := func(list []iam.Tag, key string) (value string, until iam.Time) {
		if i := slices.IndexFunc(list, func(t iam.Tag) bool { return iam.Fold(t.Key) == iam.Fold(key) }); i >= 0 {
			return list[i].Value, NoExpiry
		}
		return "", 0
	}
	for _, t := range is {
		old, until := find(was, t.Key)
		if old == t.Value && !slices.Contains(was, t) { // set again, with the key in another case
			old, until = "", 0
		}
		d.add(Tag, t.Key, until, NoExpiry, old, t.Value)
	}
	for _, t := range was {
		if _, until := find(is, t.Key); until == 0 {
			d.add(Tag, t.Key, NoExpiry, 0, t.Value, "")
		}
	}
}

// trust compares a trust policy or bucket policy. It ignores changes that only follow the renames of principals.
func (d *differ) trust(was, is string, wasNamed, isNamed *iam.Names) {
	if was == is && same(wasNamed, isNamed) {
		return
	}
	was, wasNamed = d.arns.rename(was, wasNamed)
	d.addValue(Trust, was, is)
	d.addOpaque(Named, "", was == is && !same(wasNamed, isNamed))
}

func (d *differ) compareSCIM(was, is *iam.SCIM) {
	if was.Equal(is) {
		return
	}
	old, new, _ := orZero(was, is)
	d.addValue(SCIMToken, string(old.Token), string(new.Token))
	a, b := *old, *new
	a.Token, b.Token = nil, nil
	d.addOpaque(SCIMAttributes, "", !a.Equal(&b))
}
