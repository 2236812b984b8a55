package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// BackupOf returns the records of one thing, such as user/alice, in the state that a backup has, as [Restore] takes them: those that
// are to come back as if they had just been deleted, the thing itself first, and unchanged those that they refer to, so that nobody
// else is meant who has got such a name since. Links are left out.
func BackupOf(s *wire.Snapshot, account iam.AccountID, name string) ([]byte, error) {
	b := backup{view: s.View}
	if !b.find(account, name) {
		return nil, fmt.Errorf("the backup has no %s in account %s", name, account)
	}
	return wire.AppendHistory(nil, iam.HistoryEntry{Index: s.Header.Index, Time: s.Header.Time, Changed: slices.Concat(b.own, b.others)})
}

// Restorable are the kinds of things that can be restored by themselves.
var Restorable = []string{"user", "group", "role", "policy", "bucket"}

type backup struct {
	view        *state.View
	own, others []iam.Changed
}

func (b *backup) find(account iam.AccountID, name string) bool {
	kind, name, _ := strings.Cut(name, "/")
	switch kind {
	case "user":
		u, ok := b.view.User(account, name)
		return ok && b.user(u)
	case "group":
		g, ok := b.view.Group(account, name)
		return ok && b.add(iam.Change{Group: g}, "") && b.policies(g.Attached, g.AttachedUntil)
	case "role":
		r, ok := b.view.Role(account, name)
		return ok && b.add(iam.Change{Role: r}, "") && b.policies(append([]iam.ARN{r.Boundary}, r.Attached...), r.AttachedUntil) && b.principals(r.Named)
	case "policy":
		p, ok := b.view.PolicyNamed(account, name)
		return ok && b.add(iam.Change{Policy: p}, "")
	case "bucket":
		k, ok := b.view.Bucket(name)
		return ok && k.Account == account && b.add(iam.Change{Bucket: k}, "") && b.limits(iam.LimitsOfBucket(name)) && b.principals(k.Named)
	}
	return false
}

func (b *backup) user(u *iam.User) bool {
	b.add(iam.Change{User: u}, u.ID)
	b.limits(u.LimitsName())
	for k := range b.view.KeysOf(u.Ref()) {
		b.add(iam.Change{AccessKey: k}, u.ID)
	}
	for sa := range b.view.ServiceAccountsOf(u.Account, u.Name) {
		if k, ok := b.view.AccessKey(sa.Key); ok && !sa.IsLink() {
			b.add(iam.Change{ServiceAccount: sa}, u.ID)
			b.add(iam.Change{AccessKey: k}, u.ID)
		}
	}
	for _, name := range u.MemberOf() {
		if g, ok := b.view.Group(u.Account, name); ok {
			b.refer(iam.Change{Group: &iam.Group{Account: g.Account, Name: g.Name, ID: g.ID}})
		}
	}
	return b.policies(append([]iam.ARN{u.Boundary}, u.Attached...), u.AttachedUntil)
}

func (b *backup) add(record iam.Change, owner iam.UniqueID) bool {
	table, account, name := state.KeyOf(record)
	b.own = append(b.own, iam.Changed{Was: record, Is: iam.Change{Delete: &iam.Deletion{Table: table, Account: account, Name: name}}, Owner: owner})
	return true
}

func (b *backup) refer(record iam.Change) {
	b.others = append(b.others, iam.Changed{Was: record, Is: record})
}

func (b *backup) limits(name string) bool {
	if l, ok := b.view.Limits(name); ok {
		b.add(iam.Change{Limited: &iam.Limited{Name: name, Limits: l}}, "")
	}
	return true
}

func (b *backup) policies(lasting []iam.ARN, until []iam.Until[iam.ARN]) bool {
	for _, arn := range iam.NamesUntil(lasting, until) {
		if p, ok := b.view.Policy(arn); ok && !p.Builtin {
			b.refer(iam.Change{Policy: &iam.Policy{Account: p.Account, Name: p.Name, ID: p.ID}})
		}
	}
	return true
}

func (b *backup) principals(names *iam.Names) bool {
	for _, n := range names.All() {
		if u, r := principal(b.view, n.Now); u != nil {
			b.refer(iam.Change{User: &iam.User{Account: u.Account, Name: u.Name, ID: u.ID}})
		} else if r != nil {
			b.refer(iam.Change{Role: &iam.Role{Account: r.Account, Name: r.Name, ID: r.ID}})
		}
	}
	return true
}

// principal returns the user or role that a policy names.
func principal(v *state.View, arn iam.ARN) (*iam.User, *iam.Role) {
	path := strings.Split(arn.Resource(), "/")
	name := path[len(path)-1]
	switch path[0] {
	case "user":
		u, _ := v.User(arn.Account(), name)
		return u, nil
	case "role":
		r, _ := v.Role(arn.Account(), name)
		return nil, r
	}
	return nil, nil
}
