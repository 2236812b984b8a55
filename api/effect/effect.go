package effect

import (
	"cmp"
	"reflect"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Aspect is the part of a subject that an effect changes.
type What uint8

// The aspects.
const (
	Exists         What = iota + 1 // the user, group, role, policy, bucket or other record itself
	Place                          // its name and path
	Works                          // the enabled status of a user or account
	Details                        // attributes that grant no permission: a description, POSIX ids, the session duration
	Origin                         // the import or set of files that it belongs to
	Attached                       // a managed policy, by its ARN
	Inline                         // an inline policy, by its name
	Member                         // a group, by its name
	Boundary                       // the permissions boundary
	Role                           // the role of an SSO user or an instance profile
	Trust                          // a trust policy or bucket policy
	Document                       // the default version of a managed policy
	Version                        // another version of it, by its number
	Tag                            // by its key
	Key                            // an access key
	ServiceAccount                 // by its access key id
	Link                           // the service account that signs a link, by its access key id
	Session                        // by its access key id
	Pushed                         // the attributes that an identity provider has provisioned for a user or group
	Token                          // the token with which the provider provisions them
	Request                        // an access request, by its id, or the approvers of a bucket
	Kept                           // a record of the store itself, such as its settings and the limits of accounts

	Default     // which of several versions with the same text is the default
	Named       // the principals that a trust policy or bucket policy follows through renames
	Directory   // the LDAP entry that a user or group represents
	Person      // the SSO identity that a user represents
	SignedIn    // when an SSO or LDAP user last signed in, and whether that user has left
	Expiry      // the expiration or age of a credential, where no other effect shows it
	Client      // a client id of an identity provider
	Thumbprints // of an identity provider
	SignIn      // the console's sign-in with an identity provider
	Connects    // whether the store connects to an identity provider
	Alias       // of an account
	Undeclared  // a field that is fixed or has no class, as TYPE.FIELD; no rule allows it
)

// NoExpiry is the expiration of something that never expires. Zero means that the subject does not have it at all.
const Forever = iam.Time(1<<63 - 1)

// Effect is a change to one aspect of a subject: to its expiration, its value, or both.
type Effect struct {
	What What
	Name string // identifies the item, if a subject can have several

	// Subject is the user, group, role, policy, bucket or other entity that the record describes, with its name after the command. The
	// subject of a credential is its owner: a user, a role or the root user.
	Who iam.Ref
	ID  iam.UniqueID // empty if the subject has no unique id

	Was, Is  iam.Time // zero if absent; NoExpiry if permanent
	Old, New string   // for credentials, the encrypted secret and the policy

	Born, Gone bool // the same command creates or deletes the subject

	Record *Record // the changed record
}

// Extends reports whether the effect adds the item or postpones its expiration.
func (e *Effect) Longer() bool { return e.Is > e.Was }

// Shortens reports whether the effect removes the item or makes it expire earlier.
func (e *Effect) Shorter() bool { return e.Is < e.Was }

// Diff returns the effects of the changes that turn one view into the next. The comparison is exhaustive: every changed field yields
// an effect, unless it is bookkeeping or the change is derived (see [Derived]).
func Of(before, after *state.View, changes []iam.Change) []Effect {
	records := Records(before, changes)
	d := differ{before: before, after: after, records: records, columns: columns, all: make([]Effect, 0, len(records))}
	return d.run()
}

// differ compares records and collects effects.
type differ struct {
	before, after *state.View
	records       []Record
	columns       map[reflect.Type][]column
	all           []Effect

	now, then  map[iam.Ref]iam.Ref // the new name by the folded old name, and the reverse
	arns       renames
	born, gone map[iam.Ref]bool // by the folded name

	serviceAccounts map[iam.AccessKeyID]bool // already compared
	limited         map[string]iam.Ref       // the users among the records, by the folded name of their limits

	about Effect // the template for the effects of the current record
}

func (d *differ) run() []Effect {
	if len(d.records) > 1 {
		d.note()
	}
	for i := range d.records {
		r, first := &d.records[i], len(d.all)
		d.about = Effect{}
		d.record(r)
		d.undeclared(r)
		for n := first; n < len(d.all); n++ {
			d.all[n].Record = r
		}
	}
	return d.all
}

// indexRenames indexes the subjects that are created, deleted or renamed.
func (d *differ) note() {
	d.now, d.then, d.born, d.gone = map[iam.Ref]iam.Ref{}, map[iam.Ref]iam.Ref{}, map[iam.Ref]bool{}, map[iam.Ref]bool{}
	var moved moves
	for i := range d.records {
		r := &d.records[i]
		if sameName(r) {
			continue // fast path, because bulk commands change very many users
		}
		moved.add(&r.Was, &r.Is)
		switch was, is := nameOf(r.Was), nameOf(r.Is); {
		case was == is:
		case is.Kind == 0:
			d.gone[folded(was)] = true
		case was.Kind == 0:
			d.born[folded(is)] = true
		default:
			d.now[folded(was)], d.then[folded(is)] = is, was
		}
	}
	d.arns = moved.arns()
}

// undeclared adds an effect for each changed field that nothing else compares.
func (d *differ) undeclared(r *Record) {
	was, is := recordIn(&r.Was), recordIn(&r.Is)
	if !is.IsValid() {
		return
	}
	created := !was.IsValid()
	if created {
		was = reflect.Zero(is.Type())
	}
	for _, f := range d.columns[is.Type()] {
		switch {
		case f.class == compared, f.class == bookkeeping, f.class != 0 && created:
		case equal(was.Field(f.index), is.Field(f.index)):
		case f.class == renamed && d.now[folded(ownerOf(r.Was))] == ownerOf(r.Is):
		default:
			d.changed(Undeclared, f.name, true)
		}
	}
}

// ownerOf returns the principal in the record's field of class renamed.
func ownerOf(c iam.Change) iam.Ref {
	switch {
	case c.AccessKey != nil:
		return c.AccessKey.Owner
	case c.ServiceAccount != nil:
		return c.ServiceAccount.ParentRef()
	case c.Session != nil:
		return c.Session.Parent
	}
	return c.AccessRequest.Of()
}

// sameName reports whether a record is an existing user whose name and path are unchanged.
func sameName(r *Record) bool {
	was, is := r.Was.User, r.Is.User
	return was != nil && is != nil && was.Name == is.Name && was.Path == is.Path
}

func folded(ref iam.Ref) iam.Ref {
	ref.Name = iam.Fold(ref.Name)
	return ref
}

// nameOf returns how records name a user, group, role, service account or account.
func nameOf(c iam.Change) iam.Ref {
	switch {
	case c.User != nil:
		return c.User.Ref()
	case c.Group != nil:
		return c.Group.Ref()
	case c.Role != nil:
		return c.Role.Ref()
	case c.ServiceAccount != nil:
		return c.ServiceAccount.Ref()
	case c.Account != nil:
		return iam.Ref{Account: c.Account.ID, Kind: iam.KindRoot}
	}
	return iam.Ref{}
}

// add adds an effect, unless the expiration and the value are unchanged.
func (d *differ) add(what What, name string, was, is iam.Time, old, new string) {
	if was == is && old == new {
		return
	}
	e := d.about
	e.What, e.Name, e.Was, e.Is, e.Old, e.New = what, name, was, is, old, new
	d.all = append(d.all, e)
}

// addValue adds an effect for an aspect that is present when its value is not empty.
func (d *differ) text(what What, old, new string) {
	d.add(what, "", lasting(old != ""), lasting(new != ""), old, new)
}

// addOpaque adds an effect without old and new values, if yes is true.
func (d *differ) changed(what What, name string, yes bool) {
	if yes {
		d.add(what, name, Forever, Forever, "", "changed")
	}
}

func lasting(has bool) iam.Time {
	if has {
		return Forever
	}
	return 0
}

func (d *differ) record(r *Record) {
	was, is := &r.Was, &r.Is
	switch r.Table {
	case iam.TableUsers:
		d.user(was.User, is.User)
	case iam.TableGroups:
		d.group(was.Group, is.Group)
	case iam.TableRoles:
		d.role(was.Role, is.Role)
	case iam.TablePolicies:
		d.policy(was.Policy, is.Policy)
	case iam.TableAccessKeys:
		d.key(was.AccessKey, is.AccessKey)
	case iam.TableServiceAccounts:
		d.serviceAccount(cmp.Or(is.ServiceAccount, was.ServiceAccount).Key)
	case iam.TableSessions:
		d.session(was.Session, is.Session)
	case iam.TableBuckets:
		d.bucket(was.Bucket, is.Bucket)
	case iam.TableProviders:
		d.provider(was.Provider, is.Provider)
	case iam.TableProfiles:
		d.profile(was.InstanceProfile, is.InstanceProfile)
	case iam.TableAccounts:
		d.account(was.Account, is.Account)
	case iam.TableAccessRequests:
		d.request(was.AccessRequest, is.AccessRequest)
	case iam.TableApprovers:
		d.approvers(was.Approvers, is.Approvers)
	case iam.TableLimits:
		d.limits(was.Limited, is.Limited)
	case iam.TableStore:
		d.store(was.Store, is.Store)
	case iam.TableControls:
		d.changed(Kept, r.Table.Noun(), !d.followsAccount(was.Controls, is.Controls))
	case iam.TableDeletedUsers: // a consequence of deleting a user or account
		d.changed(Kept, r.Table.Noun(), len(d.gone) == 0)
	default:
		d.changed(Kept, r.Table.Noun(), !IsLimitsFlag(was) && !IsLimitsFlag(is))
	}
}

// IsLimitsFlag reports whether a change writes [iam.FlagLimits], which is set and cleared with the limits themselves.
func IsLimitsFlag(c *iam.Change) bool { return c.Flag != nil && *c.Flag == iam.FlagLimits }

// orZero returns both records, with a zero record in place of nil. last is the newer one that exists.
func either[R any](was, is *R) (before, after, last *R) {
	before, after, last = was, is, is
	if is == nil {
		after, last = new(R), was
	}
	if was == nil {
		before = new(R)
	}
	return before, after, last
}

// beginSubject sets the subject of the next effects, and adds an effect if the subject is created or deleted.
func (d *differ) begin(who iam.Ref, id iam.UniqueID, was, is bool) {
	d.about = Effect{Who: who, ID: id, Born: !was, Gone: !is}
	d.add(Exists, "", lasting(was), lasting(is), "", "")
}
