package record

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

// This file has the released encoding of every record, up to [iam.BaseLevel]. It never changes, because it also reads old logs and
// snapshots. The declarations of later fields include their encoding.

// User, Group and the others describe the records of the same name in package iam.
var User = Told(func(c *Codec, u *iam.User) {
	Common(c, &u.Account)
	Text(c, &u.Name)
	Common(c, &u.Path)
	Text(c, &u.ID)
	c.Time(&u.Created)
	Number(c, &u.Status)
	c.tags(&u.Tags)
	Optional(c, &u.POSIX, c.posix)
	temporary(c, &u.Groups, &u.GroupsUntil)
	temporary(c, &u.Attached, &u.AttachedUntil)
	c.inline(&u.Inline)
	c.boundary(u)
}, lone(5, func(c *Codec, u *iam.User) {
	Common(c, &u.Origin)
}), Since(8, func(c *Codec, u *iam.User) {
	Text(c, &u.DN)
	c.Flag(&u.Left)
}), Since(9, func(c *Codec, u *iam.User) {
	c.person(&u.Person)
	c.Time(&u.SignedIn)
}), Since(10, func(c *Codec, u *iam.User) {
	Optional(c, &u.SCIM, c.scim)
}))

var Group = Told(func(c *Codec, g *iam.Group) {
	Common(c, &g.Account)
	Text(c, &g.Name)
	Common(c, &g.Path)
	Text(c, &g.ID)
	c.Time(&g.Created)
	temporary(c, &g.Attached, &g.AttachedUntil)
	c.inline(&g.Inline)
}, lone(5, func(c *Codec, g *iam.Group) {
	Common(c, &g.Origin)
}), Since(8, func(c *Codec, g *iam.Group) {
	Text(c, &g.DN)
}), Since(10, func(c *Codec, g *iam.Group) {
	Optional(c, &g.SCIM, c.scim)
}))

var Role = Told(func(c *Codec, r *iam.Role) {
	Common(c, &r.Account)
	Text(c, &r.Name)
	Common(c, &r.Path)
	Text(c, &r.ID)
	c.Time(&r.Created)
	Common(c, &r.Description)
	Common(c, &r.Trust)
	Number(c, &r.MaxSession)
	c.tags(&r.Tags)
	temporary(c, &r.Attached, &r.AttachedUntil)
	c.inline(&r.Inline)
	Common(c, &r.Boundary)
	Optional(c, &r.POSIX, c.posix)
}, lone(5, func(c *Codec, r *iam.Role) {
	Common(c, &r.Origin)
}), Since(10, func(c *Codec, r *iam.Role) {
	Optional(c, &r.Named, c.names)
}))

var Policy = Told(func(c *Codec, p *iam.Policy) {
	Common(c, &p.Account)
	Text(c, &p.Name)
	Common(c, &p.Path)
	Text(c, &p.ID)
	Text(c, &p.Description)
	c.Time(&p.Created)
	c.Time(&p.Updated)
	List(c, &p.Versions, c.policyVersion)
	Number(c, &p.Default)
	Number(c, &p.Next)
	c.tags(&p.Tags)
	c.Flag(&p.Builtin)
}, lone(5, func(c *Codec, p *iam.Policy) {
	Common(c, &p.Origin)
}))

var AccessKey = Told(func(c *Codec, k *iam.AccessKey) {
	Text(c, &k.ID)
	c.Secret(&k.Secret)
	c.Ref(&k.Owner)
	Number(c, &k.Status)
	c.Time(&k.Created)
	c.Time(&k.Expires)
	c.Time(&k.LastUsed)
	c.Flag(&k.Password)
}, Since(6, func(c *Codec, k *iam.AccessKey) {
	Common(c, &k.LastAPI)
})).withSecret(func(k *iam.AccessKey) *iam.Sealed { return &k.Secret })

var ServiceAccount = Told(func(c *Codec, s *iam.ServiceAccount) {
	Common(c, &s.Account)
	Text(c, &s.Parent)
	Text(c, &s.Key)
	Common(c, &s.Description)
	Common(c, &s.Policy)
	Number(c, &s.Status)
	c.Time(&s.Created)
	c.Time(&s.Expires)
}, lone(5, func(c *Codec, s *iam.ServiceAccount) {
	Common(c, &s.Origin)
}), Since(6, func(c *Codec, s *iam.ServiceAccount) {
	Text(c, &s.Label)
}))

var Session = Told(func(c *Codec, s *iam.Session) {
	Text(c, &s.Key)
	c.Secret(&s.Secret)
	Number(c, &s.Kind)
	c.Ref(&s.Parent)
	Common(c, &s.ParentID)
	Common(c, &s.Name)
	Texts(c, &s.Policies)
	Texts(c, &s.PolicyARNs)
	c.tags(&s.Tags)
	Texts(c, &s.TransitiveTags)
	Common(c, &s.SourceIdentity)
	c.Flag(&s.Chained)
	Common(c, &s.Issuer)
	c.Time(&s.Issued)
	c.Time(&s.Expires)
}, Since(9, func(c *Codec, s *iam.Session) {
	c.person(&s.Person)
})).withSecret(func(s *iam.Session) *iam.Sealed { return &s.Secret })

var Bucket = Told(func(c *Codec, b *iam.Bucket) {
	Text(c, &b.Name)
	Common(c, &b.Account)
	Common(c, &b.Policy)
}, lone(6, func(c *Codec, b *iam.Bucket) {
	Text(c, &b.CreateRequest)
}), Since(10, func(c *Codec, b *iam.Bucket) {
	Optional(c, &b.Named, c.names)
}))

var AccessRequest = Untold(func(c *Codec, r *iam.AccessRequest) {
	Common(c, &r.Account)
	Text(c, &r.UserID)
	Text(c, &r.ID)
	Common(c, &r.User)
	Common(c, &r.Bucket)
	Text(c, &r.Prefix)
	Texts(c, &r.Access)
	c.Time(&r.Until)
	Text(c, &r.Reason)
	c.Time(&r.Created)
	Number(c, &r.Status)
	Common(c, &r.By)
	c.Time(&r.Changed)
	Text(c, &r.Answer)
	c.Time(&r.Ends)
})

var Approvers = Untold(func(c *Codec, a *iam.Approvers) {
	Common(c, &a.Account)
	Common(c, &a.Bucket)
	Text(c, &a.Prefix)
	Texts(c, &a.Who)
})

var Grantor = Untold(func(c *Codec, g *iam.Grantor) {
	Common(c, &g.Account)
	Text(c, &g.Grant)
	c.Time(&g.Since)
	Common(c, &g.By)
})

var Settings = Told(func(c *Codec, s *iam.Settings) {
	Number(c, &s.PolicySize)
	Number(c, &s.KeysPerUser)
	Number(c, &s.ServiceAccounts)
	Number(c, &s.AttachedPolicies)
	Number(c, &s.GroupsPerUser)
	Number(c, &s.MaxStaleness)
	c.Flag(&s.NoSelfAssume)
	Number(c, &s.KeyMaxAge)
	Number(c, &s.MinSession)
	Number(c, &s.MaxSession)
	List(c, &s.GuardRails, func(level *[]string) { Texts(c, level) })
}, Since(5, func(c *Codec, s *iam.Settings) {
	c.Flag(&s.UnknownRoleDenied)
	c.Flag(&s.ManageServiceAccounts)
}), Since(9, func(c *Codec, s *iam.Settings) {
	Number(c, &s.MaxSignInAge)
}), Since(10, func(c *Codec, s *iam.Settings) {
	if c.form == summing && s.MaxSignInAge == 0 { // released builds include this field even if it is zero
		Number(c, &s.MaxSignInAge)
	}
	Texts(c, &s.NoPublicAccess)
}))

var Store = Told(func(c *Codec, s *iam.Store) {
	Text(c, &s.ClusterID)
	Common(c, &s.Account)
	c.Time(&s.Created)
	Number(c, &s.Epoch)
	if c.form != summing || s.Alias != "" { // a store without an alias keeps the checksum from before aliases existed
		Text(c, &s.Alias)
	}
}, Since(3, func(c *Codec, s *iam.Store) {
	c.gossip(&s.Gossip)
}), Since(10, func(c *Codec, s *iam.Store) {
	c.Time(&s.Began)
}))

var Provider = Told(func(c *Codec, p *iam.Provider) {
	Common(c, &p.Account)
	Text(c, &p.URL)
	c.Time(&p.Created)
	Texts(c, &p.ClientIDs)
	Texts(c, &p.Thumbprints)
	c.tags(&p.Tags)
}, Since(8, func(c *Codec, p *iam.Provider) {
	Optional(c, &p.SignIn, c.signIn)
}), Since(10, func(c *Codec, p *iam.Provider) {
	c.Flag(&p.Pending)
}), Since(12, func(c *Codec, p *iam.Provider) {
	Optional(c, &p.POSIX, c.posixSource)
	Texts(c, &p.MFA)
}))

var Enrolment = Told(func(c *Codec, e *iam.Enrolment) {
	Text(c, &e.ID)
	Number(c, &e.Kind)
	Text(c, &e.Name)
	c.Bytes(&e.Hash)
	c.Time(&e.Created)
	c.Time(&e.Expires)
	Common(c, &e.By)
	c.Time(&e.Used)
	c.Bytes(&e.Key)
}, lone(10, func(c *Codec, e *iam.Enrolment) {
	Text(c, &e.Node)
}))

var Node = Untold(func(c *Codec, n *iam.Node) {
	Text(c, &n.ID)
	Text(c, &n.Site)
	c.Flag(&n.NeverVotes)
})

var Authority = Told(func(c *Codec, a *iam.Authority) {
	Text(c, &a.Fingerprint)
	Text(c, &a.Certificate)
	c.Secret(&a.Key)
	c.Time(&a.Signing)
}).withSecret(func(a *iam.Authority) *iam.Sealed { return &a.Key })

var Level = Told(func(c *Codec, l *iam.Level) {
	Number(c, &l.Number)
})

var InstanceProfile = Untold(func(c *Codec, p *iam.InstanceProfile) {
	Common(c, &p.Account)
	Text(c, &p.Name)
	Common(c, &p.Path)
	Text(c, &p.ID)
	c.Time(&p.Created)
	Text(c, &p.Role)
	c.tags(&p.Tags)
})

var Account = Untold(func(c *Codec, a *iam.Account) {
	Text(c, &a.ID)
	Text(c, &a.Name)
	Text(c, &a.Email)
	c.Time(&a.Created)
	Number(c, &a.Status)
	Text(c, &a.Alias)
	quotas.Code(c, &a.Quotas)
	Texts(c, &a.ServiceControl)
	if late := &quotas.later[0]; c.form == summing && late.isSet(c, &a.Quotas) { // released builds sum these after all other fields
		late.code(c, &a.Quotas)
	}
}, Since(12, func(c *Codec, a *iam.Account) {
	Optional(c, &a.POSIX, c.posixRange)
}))

var quotas = Untold(func(c *Codec, q *iam.Quotas) {
	Number(c, &q.Users)
	Number(c, &q.KeysPerUser)
	Number(c, &q.ServiceAccounts)
	Number(c, &q.PolicySize)
	Number(c, &q.SessionRate)
}, Since(8, func(c *Codec, q *iam.Quotas) {
	Number(c, &q.TotalKeys)
	Number(c, &q.TotalServiceAccounts)
}))

// Controls and the next three are written and summed as other record types, see package released.
var (
	Controls    = encodedAs(Policy, released.Controls)
	Limited     = encodedAs(Policy, released.Limited)
	Flag        = encodedAs(Policy, released.Flag)
	DeletedUser = encodedAs(InstanceProfile, released.DeletedUser)
)

// A use is not a stored record, but a part of commands and frames. Sidecars see only S3 requests, so their uses have no API.
var _ = Told(func(c *Codec, u *iam.Use) {
	Text(c, &u.Key)
	c.Time(&u.Time)
}, Since(6, func(c *Codec, u *iam.Use) {
	Common(c, &u.API)
}))

// Ref is a reference to an entity.
func (c *Codec) Ref(r *iam.Ref) {
	c.Record(3, func() {
		Common(c, &r.Account)
		Number(c, &r.Kind)
		Text(c, &r.Name)
	})
}

func (c *Codec) tags(tags *[]iam.Tag) { List(c, tags, c.tag) }

func (c *Codec) tag(t *iam.Tag) {
	c.Record(2, func() {
		Common(c, &t.Key)
		Common(c, &t.Value)
	})
}

func (c *Codec) posix(p *iam.POSIX) {
	c.Record(2, func() {
		Number(c, &p.UID)
		Number(c, &p.GID)
	})
}

func (c *Codec) posixRange(r *iam.POSIXRange) {
	c.Record(4, func() {
		Number(c, &r.UIDs.Min)
		Number(c, &r.UIDs.Max)
		Number(c, &r.GIDs.Min)
		Number(c, &r.GIDs.Max)
	})
}

func (c *Codec) posixSource(s *iam.POSIXSource) {
	c.Record(3, func() {
		Text(c, &s.UID)
		Text(c, &s.GID)
		c.posixRange(&s.Range)
	})
}

func (c *Codec) inline(policies *[]iam.InlinePolicy) { List(c, policies, c.inlinePolicy) }

func (c *Codec) inlinePolicy(p *iam.InlinePolicy) {
	c.Record(2, func() {
		Common(c, &p.Name)
		Common(c, &p.Document)
	})
}

func (c *Codec) policyVersion(v *iam.PolicyVersion) {
	c.Record(3, func() {
		Number(c, &v.Number)
		Text(c, &v.Document)
		c.Time(&v.Created)
	})
}

// temporary codes a list of permanent names and a list of expiring names, see [released.Names].
func temporary[S ~string](c *Codec, lasting *[]S, until *[]iam.Until[S]) {
	if len(*until) > 0 && (c.form == writing || c.form == summing) {
		c.Newest = max(c.Newest, 10)
		all := released.Names(*lasting, *until)
		Texts(c, &all)
		return
	}
	Texts(c, lasting)
	if c.form == reading || c.form == unpacking {
		*lasting, *until = released.ReadNames(*lasting)
	}
}

// boundary is the permissions boundary or the role of a user, see [released.Boundary].
func (c *Codec) boundary(u *iam.User) {
	arn, ok := released.Boundary(u)
	if !ok && c.form == writing {
		c.Fail("user %s has the role %q and the permissions boundary %q", u.Name, u.Role, u.Boundary)
	}
	Common(c, &arn)
	if c.form == reading || c.form == unpacking {
		u.Boundary, u.Role = released.ReadBoundary(arn)
	}
}

func (c *Codec) person(p *iam.Person) {
	c.Record(2, func() {
		Common(c, &p.Provider)
		Text(c, &p.Subject)
	})
}

func (c *Codec) scim(s *iam.SCIM) {
	c.Record(6, func() {
		Text(c, &s.Name)
		Text(c, &s.ExternalID)
		Text(c, &s.Attributes)
		Text(c, &s.Subject)
		c.Flag(&s.Disabled)
		c.Bytes(&s.Token)
	})
}

func (c *Codec) names(n *iam.Names) {
	if c.form == summing { // without the length of the list, as in released builds
		for i := range n.List {
			c.named(&n.List[i])
		}
		return
	}
	c.Record(1, func() { List(c, &n.List, c.named) })
}

func (c *Codec) named(n *iam.Named) {
	c.Record(2, func() {
		Common(c, &n.Written)
		Common(c, &n.Now)
	})
}

func (c *Codec) gossip(g *iam.Gossip) {
	c.Record(3, func() {
		Number(c, &g.Oldest)
		Number(c, &g.Newest)
		Number(c, &g.Current)
	})
}

func (c *Codec) signIn(s *iam.SignIn) {
	c.Record(5, func() {
		Text(c, &s.Name)
		Text(c, &s.Client)
		c.Secret(&s.Secret)
		Text(c, &s.Scopes)
		Texts(c, &s.Addresses)
	})
}
