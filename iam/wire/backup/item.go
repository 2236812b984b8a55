// Package backup extracts single items, such as user/alice, from the state in a backup, and authenticates backups.
//
// A backup carries a MAC of the whole file, which a full restore verifies, and a MAC of each item. The command that
// restores one item has no encryption key: it sends the item's records and MAC, and the node verifies them.
package backup

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// Kinds are the kinds of items that can be restored on their own.
var Kinds = []string{"user", "group", "role", "policy", "bucket"}

var itemTables = []iam.Table{iam.TableUsers, iam.TableGroups, iam.TableRoles, iam.TablePolicies, iam.TableBuckets}

// Records returns the records of one item in the backup of v at a time, encoded as a history entry. The item and the
// records that belong to it come first, as if they had just been deleted. The records that it refers to follow
// unchanged, with their unique ids, so that a restore can detect a namesake. Links are omitted.
//
// The MACs in existing backups cover these bytes, so the result for a given state must never change.
func Records(v *state.View, at iam.Time, account iam.AccountID, name string) ([]byte, error) {
	b := collector{view: v}
	if !b.find(account, name) {
		return nil, fmt.Errorf("the backup has no %s in account %s", name, account)
	}
	return wire.AppendHistory(nil, iam.HistoryEntry{Index: v.Index(), Time: at, Changed: slices.Concat(b.own, b.others)})
}

// items yields the account and name of each item.
func items(v *state.View) iter.Seq2[iam.AccountID, string] {
	return func(yield func(iam.AccountID, string) bool) {
		for i, table := range itemTables {
			for c := range v.Table(table) {
				if _, _, name := state.KeyOf(c); !yield(state.AccountOf(&c), Kinds[i]+"/"+name) {
					return
				}
			}
		}
	}
}

// collector gathers the records of an item.
type collector struct {
	view        *state.View
	own, others []iam.Changed
}

func (b *collector) find(account iam.AccountID, name string) bool {
	kind, name, _ := strings.Cut(name, "/")
	switch kind {
	case "user":
		u, ok := b.view.User(account, name)
		return ok && b.user(u)
	case "group":
		g, ok := b.view.Group(account, name)
		return ok && b.add(iam.Change{Group: g}, "") && b.policies(g.Attached, g.AttachedUntil) && b.mappedRoles(g)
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

func (b *collector) user(u *iam.User) bool {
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
	if u.Role != "" { // its groups follow from the present mappings
		return true
	}
	for _, name := range u.MemberOf() {
		if g, ok := b.view.Group(u.Account, name); ok {
			b.refer(iam.Change{Group: &iam.Group{Account: g.Account, Name: g.Name, ID: g.ID}})
		}
	}
	return b.policies(append([]iam.ARN{u.Boundary}, u.Attached...), u.AttachedUntil)
}

func (b *collector) add(record iam.Change, owner iam.UniqueID) bool {
	table, account, name := state.KeyOf(record)
	b.own = append(b.own, iam.Changed{Was: record, Is: iam.Change{Delete: &iam.Deletion{Table: table, Account: account, Name: name}}, Owner: owner})
	return true
}

func (b *collector) refer(record iam.Change) {
	b.others = append(b.others, iam.Changed{Was: record, Is: record})
}

func (b *collector) limits(name string) bool {
	if l, ok := b.view.Limits(name); ok {
		b.add(iam.Change{Limited: &iam.Limited{Name: name, Limits: l}}, "")
	}
	return true
}

func (b *collector) policies(lasting []iam.ARN, until []iam.Until[iam.ARN]) bool {
	for _, arn := range iam.NamesUntil(lasting, until) {
		if p, ok := b.view.Policy(arn); ok && !p.Builtin {
			b.refer(iam.Change{Policy: &iam.Policy{Account: p.Account, Name: p.Name, ID: p.ID}})
		}
	}
	return true
}

func (b *collector) principals(names *iam.Names) bool {
	for _, n := range names.All() {
		if u, r := principal(b.view, n.Now); u != nil {
			b.refer(iam.Change{User: &iam.User{Account: u.Account, Name: u.Name, ID: u.ID}})
		} else if r != nil {
			b.refer(iam.Change{Role: &iam.Role{Account: r.Account, Name: r.Name, ID: r.ID}})
		}
	}
	return true
}

func (b *collector) mappedRoles(g *iam.Group) bool {
	seen := map[iam.ARN]bool{}
	for _, m := range g.SSO {
		if _, r := principal(b.view, m.Role); r != nil && !seen[m.Role] {
			b.refer(iam.Change{Role: &iam.Role{Account: r.Account, Name: r.Name, ID: r.ID}})
		}
		seen[m.Role] = true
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
