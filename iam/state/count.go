package state

import (
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/btree"
)

// Held has the record counts of an account, for quotas and existence checks.
type Held struct {
	Users           int
	Keys            int // generated access keys of users
	ServiceAccounts int
	Pushed          int // users that an identity provider has provisioned
}

// heldIndex stores the counts of each account, so that the cost of a quota check does not depend on the account's size.
type heldIndex struct{ accounts *btree.Tree[heldBy] }

type heldBy struct {
	account iam.AccountID
	Held
}

func newHeldIndex() heldIndex {
	return heldIndex{btree.New(func(a, b heldBy) int { return strings.Compare(string(a.account), string(b.account)) })}
}

func (x heldIndex) of(account iam.AccountID) Held {
	found, _ := x.accounts.Get(heldBy{account: account})
	return found.Held
}

// add counts a record n times; -1 subtracts it.
func (x heldIndex) add(one heldBy, n int) {
	if one.Held == (Held{}) {
		return
	}
	sum := heldBy{one.account, x.of(one.account)}
	sum.Users += n * one.Users
	sum.Keys += n * one.Keys
	sum.ServiceAccounts += n * one.ServiceAccounts
	sum.Pushed += n * one.Pushed
	if sum.Held == (Held{}) {
		x.accounts.Delete(sum)
	} else {
		x.accounts.Set(sum)
	}
}

func (x heldIndex) fill(v *View) {
	for u := range every[iam.User](v.users) {
		x.add(heldUser(u), 1)
	}
	for k := range every[iam.AccessKey](v.accessKeys) {
		x.add(heldKey(k), 1)
	}
	for s := range every[iam.ServiceAccount](v.serviceAccounts) {
		x.add(heldServiceAccount(s), 1)
	}
}

func (x heldIndex) clone() heldIndex { return heldIndex{x.accounts.Clone()} }

func heldUser(u *iam.User) heldBy {
	if u == nil {
		return heldBy{}
	}
	held := heldBy{u.Account, Held{Users: 1}}
	if u.SCIM.Pushed() {
		held.Pushed = 1
	}
	return held
}

func heldKey(k *iam.AccessKey) heldBy {
	if k == nil || k.Owner.Kind != iam.KindUser || k.Password {
		return heldBy{}
	}
	return heldBy{k.Owner.Account, Held{Keys: 1}}
}

func heldServiceAccount(s *iam.ServiceAccount) heldBy {
	if s == nil {
		return heldBy{}
	}
	return heldBy{s.Account, Held{ServiceAccounts: 1}}
}
