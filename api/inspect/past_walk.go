package inspect

// This file undoes the history in a private view, newest change first. A principal is evaluated again only when the bucket changes, or a
// record that the principal's identity was made from.

import (
	"cmp"
	"maps"
	"path"
	"reflect"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// pastWalk is one walk through the history. Its call has the private view. A principal is named by its own record.
type pastWalk struct {
	*call.Call
	period
	builder  *state.Builder
	audience *audience // of the view, once the walk has reached the period

	principals []*pastPrincipal // empty until the period is reached
	byRecord   map[authz.Record]*pastPrincipal
	dependents map[authz.Record]principalSet // the principals that were ever made from a record
	undone     []iam.Time                    // of the changes, descending
	erased     erasures

	groups      map[string]groupAccess // in the view
	classes     map[string]*pastAccess // for the audience; see findClass
	class       []byte
	peers       map[string]*peers // see findPeers
	version     int               // counts the changes of other records than users
	rows        pastRows
	evaluations int
}

// pastPrincipal is what the walk knows of the principal that a record stands for in the view.
type pastPrincipal struct {
	record authz.Record
	exists bool
	ref    iam.Ref
	id     iam.UniqueID
	to     iam.Time // the time from which it is already evaluated

	peers *peers  // nil if it has none
	arn   iam.ARN // only with peers
	rows  openRows
}

type principalSet map[*pastPrincipal]bool

// The principals without a record of their own.
var (
	outsiders = authz.Record{Table: iam.TableBuckets} // the rows that follow from the bucket alone
	rootUser  = authz.Record{Table: iam.TableAccounts}
)

var tablesOfKinds = map[iam.Kind]iam.Table{iam.KindUser: iam.TableUsers, iam.KindGroup: iam.TableGroups, iam.KindRole: iam.TableRoles}

func recordOf(ref iam.Ref) authz.Record {
	switch ref.Kind {
	case 0:
		return outsiders
	case iam.KindRoot:
		return rootUser
	case iam.KindServiceAccount:
		return authz.Record{Table: iam.TableServiceAccounts, Name: ref.Name}
	}
	return authz.Record{Table: tablesOfKinds[ref.Kind], Account: ref.Account, Name: iam.Fold(ref.Name)}
}

func newPastWalk(c call.Call, present *audience, p period) *pastWalk {
	return &pastWalk{
		Call: &c, period: p, builder: c.View.Edit(), audience: present, byRecord: map[authz.Record]*pastPrincipal{},
		dependents: map[authz.Record]principalSet{}, groups: map[string]groupAccess{}, peers: map[string]*peers{}, rows: newPastRows(),
	}
}

// undo ends the periods that an entry has begun, and takes its changes back.
func (w *pastWalk) undo(e *iam.HistoryEntry, at iam.Time) error {
	w.undone = append(w.undone, at)
	w.erased.add(e, w.Caller.Account, at)
	former := w.listFormer(e)
	if len(former) == 1 && w.isAboutOtherBuckets(former[0].User) {
		return w.Context.Err()
	}
	if at > w.last || len(former) == 0 {
		w.apply(former)
		return w.Context.Err()
	}
	if err := w.begin(); err != nil {
		return err
	}
	affected, affectsAll := w.findAffected(former)
	changed := slices.SortedFunc(maps.Keys(affected), func(a, b *pastPrincipal) int { return cmp.Compare(a.record.Name, b.record.Name) })
	closing := changed
	if affectsAll {
		closing = w.principals
	}
	if err := w.closeAll(closing, at); err != nil {
		return err
	}
	w.apply(former)
	for _, p := range changed {
		w.track(p, at)
	}
	if affectsAll {
		return w.renewAudience()
	}
	return nil
}

// finish ends all periods at the start of the walk's period.
func (w *pastWalk) finish() error {
	if err := w.begin(); err != nil {
		return err
	}
	return w.closeAll(w.principals, w.since)
}

func (w *pastWalk) closeAll(principals []*pastPrincipal, from iam.Time) error {
	for _, p := range principals {
		if err := w.close(p, from); err != nil {
			return err
		}
	}
	return nil
}

// listFormer returns the former values of an entry's records on which the list can depend.
func (w *pastWalk) listFormer(e *iam.HistoryEntry) (former []iam.Change) {
	for i := range e.Changed {
		if _, isErasure := e.Changed[i].Forgets(); !isErasure && w.concerns(&e.Changed[i].Was) {
			former = append(former, e.Changed[i].Was)
		}
	}
	for i := range e.Silent {
		if w.concerns(&e.Silent[i].Change) {
			former = append(former, e.Silent[i].Change)
		}
	}
	return former
}

func (w *pastWalk) concerns(was *iam.Change) bool {
	switch table, _, name := state.KeyOf(*was); table {
	case iam.TableLevels, iam.TableSettings, iam.TablePolicies:
		return true
	case iam.TableBuckets:
		return name == w.audience.bucket
	case iam.TableAccounts, iam.TableControls:
		return name == string(w.Caller.Account)
	default:
		owner := state.AccountOf(was) // empty for the deletion of a service account
		return state.DecidesAccess(table) && cmp.Or(owner, w.Caller.Account) == w.Caller.Account
	}
}

// isAboutOtherBuckets reports whether a former user differs from the view's only in inline policies that do not cover the bucket. The
// view then retains the newer record, which it may share with the store.
func (w *pastWalk) isAboutOtherBuckets(was *iam.User) bool {
	if was == nil {
		return false
	}
	is, exists := w.View.User(was.Account, was.Name)
	if !exists {
		return false
	}
	narrow := func(u iam.User) *iam.User {
		all := u.Inline
		u.Inline = nil
		for _, p := range all {
			if w.audience.scopes.of(p.Document).Covers(w.audience.bucket) {
				u.Inline = append(u.Inline, p)
			}
		}
		return &u
	}
	return reflect.DeepEqual(narrow(*was), narrow(*is))
}

func (w *pastWalk) apply(changes []iam.Change) {
	if len(changes) == 0 {
		return
	}
	w.builder.Add(changes)
	w.View = w.builder.Peek()
	if slices.ContainsFunc(changes, func(c iam.Change) bool { return c.Table() != iam.TableUsers }) {
		clear(w.groups)
		clear(w.audience.groups)
		w.version++
	}
}

func (w *pastWalk) renewAudience() error {
	a, err := newAudience(w.Call, w.audience.resource)
	if err != nil {
		return err
	}
	a.hidden = func(iam.Ref) bool { return false }
	a.scopes = w.audience.scopes
	w.audience = a
	w.classes = map[string]*pastAccess{}
	return nil
}

// begin opens a period for every principal, unless that is done.
func (w *pastWalk) begin() error {
	if len(w.principals) > 0 {
		return nil
	}
	if err := w.renewAudience(); err != nil {
		return err
	}
	for ref := range listPrincipals(w.Call, "") {
		w.track(w.principalOf(recordOf(ref)), w.until)
	}
	return nil
}

// principalOf returns the principal of a record. A new one does not exist until it is tracked.
func (w *pastWalk) principalOf(record authz.Record) *pastPrincipal {
	p := w.byRecord[record]
	if p == nil {
		p = &pastPrincipal{record: record}
		w.byRecord[record] = p
		w.principals = append(w.principals, p)
	}
	return p
}

// findAffected returns the principals whose identities differ with the former records, and whether the access of all others can too.
func (w *pastWalk) findAffected(former []iam.Change) (affected principalSet, affectsAll bool) {
	affected = principalSet{}
	for _, was := range former {
		table, account, name := state.KeyOf(was)
		key := authz.Record{Table: table, Account: account, Name: name}
		switch table {
		case iam.TableUsers, iam.TableGroups, iam.TableRoles, iam.TableServiceAccounts:
			affected[w.principalOf(key)] = true
		case iam.TablePolicies, iam.TableLevels:
		default:
			affected[w.principalOf(rootUser)] = true
			affectsAll = affectsAll || !isSameForAll(was, w.View.Inverse(was))
		}
		if len(w.dependents[key]) == 0 || len(former) == 1 && w.isUnrelated(was, w.View.Inverse(was)) {
			continue
		}
		for dependent := range w.dependents[key] {
			affected[dependent] = true
			if dependent.record.Table == iam.TableGroups { // its members may have been spared the change that has attached the policy
				maps.Copy(affected, w.dependents[dependent.record])
			}
		}
	}
	return affected, affectsAll
}

// isSameForAll reports whether two versions of the bucket, the settings or the account decide alike.
func isSameForAll(was, is iam.Change) bool {
	switch {
	case was.Bucket != nil && is.Bucket != nil:
		return was.Bucket.Account == is.Bucket.Account && was.Bucket.Policy == is.Bucket.Policy && reflect.DeepEqual(was.Bucket.Named, is.Bucket.Named)
	case was.Settings != nil && is.Settings != nil:
		return slices.EqualFunc(was.Settings.GuardRails, is.Settings.GuardRails, slices.Equal)
	}
	return was.Account != nil && is.Account != nil
}

// isUnrelated reports whether two versions of a group or policy have the same statements about the bucket.
func (w *pastWalk) isUnrelated(was, is iam.Change) bool {
	ignores := func(document string) bool { return !w.audience.scopes.of(document).Covers(w.audience.bucket) }
	if was.Policy != nil && is.Policy != nil {
		a, b := was.Policy.DefaultDocument(), is.Policy.DefaultDocument()
		return was.Policy.ARN() == is.Policy.ARN() && (a == b || ignores(a) && ignores(b))
	}
	covering := func(g *iam.Group) authz.PolicySet {
		return slices.DeleteFunc(entity.PoliciesOfGroup(w.Call, entity.OfGroup(g)), func(p authz.Policy) bool { return ignores(p.Document) })
	}
	return was.Group != nil && is.Group != nil && was.Group.Name == is.Group.Name && slices.Equal(covering(was.Group), covering(is.Group))
}

// findPrincipal returns the principal of a record, if it exists in the view.
func (w *pastWalk) findPrincipal(key authz.Record) (ref iam.Ref, id iam.UniqueID, exists bool) {
	switch key.Table {
	case iam.TableUsers:
		if u, ok := w.View.User(key.Account, key.Name); ok && u.Role == "" {
			return u.Ref(), u.ID, true
		} else if ok { // the ID of an SSO user changes with the name of a session
			return u.Ref(), "", true
		}
	case iam.TableGroups:
		if g, ok := w.View.Group(key.Account, key.Name); ok {
			return g.Ref(), g.ID, true
		}
	case iam.TableRoles:
		if r, ok := w.View.Role(key.Account, key.Name); ok {
			return r.Ref(), r.ID, true
		}
	case iam.TableServiceAccounts:
		if s, ok := w.View.ServiceAccount(iam.AccessKeyID(key.Name)); ok && s.Account == w.Caller.Account {
			return s.Ref(), "", true
		}
	case rootUser.Table:
		_, exists = w.View.Account(w.Caller.Account)
		return iam.Ref{Account: w.Caller.Account, Kind: iam.KindRoot}, "", exists || w.Caller.Account == w.View.Store().Account
	}
	return iam.Ref{}, "", key == outsiders
}

// track opens a period of a principal that ends at a time, and notes the records that it depends on.
func (w *pastWalk) track(p *pastPrincipal, to iam.Time) {
	p.ref, p.id, p.exists = w.findPrincipal(p.record)
	p.to, p.peers = to, nil
	if !p.exists {
		return
	}
	who, isResolved := authz.ResolveRef(w.View, p.ref)
	if isResolved {
		p.peers, p.arn = w.findPeers(who), who.Principal.ARN
	}
	for _, r := range w.listSources(p.ref, who) {
		if r == p.record || r.Table == iam.TableSettings || r.Table == iam.TableControls {
			continue
		}
		if w.dependents[r] == nil {
			w.dependents[r] = principalSet{}
		}
		w.dependents[r][p] = true
	}
}

// listSources returns the records that a principal's identity is made from, or whose absence leaves the principal without one. who is
// that identity, or nil.
func (w *pastWalk) listSources(ref iam.Ref, who *authz.Identity) (all []authz.Record) {
	if ref.Kind == iam.KindGroup {
		g, _ := w.View.Group(ref.Account, ref.Name)
		for _, arn := range iam.NamesUntil(g.Attached, g.AttachedUntil) {
			all = append(all, authz.Record{Table: iam.TablePolicies, Account: arn.Account(), Name: iam.Fold(path.Base(arn.Resource()))})
		}
		return all
	}
	if who != nil {
		return who.Records
	}
	if s, ok := w.View.ServiceAccount(iam.AccessKeyID(ref.Name)); ok && ref.Kind == iam.KindServiceAccount {
		ref = s.ParentRef()
		all = append(all, recordOf(ref))
	}
	if u, ok := w.View.User(ref.Account, ref.Name); ok {
		role, _, _ := u.SignInRole()
		all = append(all, recordOf(role))
		for _, name := range u.DenyUsers {
			all = append(all, recordOf(iam.Ref{Account: u.Account, Kind: iam.KindUser, Name: name}))
		}
	}
	return all
}

// close evaluates the open period of a principal, which has begun at a time.
func (w *pastWalk) close(p *pastPrincipal, from iam.Time) error {
	switch {
	case !p.exists:
		return nil
	case p.record == outsiders:
		w.addOutsiders(from, p.to)
	case w.isLikePeers(p):
		w.addAsPeer(p, from)
	default:
		w.addPrincipal(p, from)
	}
	p.to = from
	w.evaluations++
	if w.evaluations > maxPastEvaluations || len(w.rows.all) > maxPastRows {
		return errTooManyChanges
	}
	return w.Context.Err()
}
