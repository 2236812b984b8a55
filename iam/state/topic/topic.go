// Package topic derives the keys by which entries of the change history are indexed, so that a query reads only the entries that can
// match it. A key only finds candidates: package api/history decides what a caller sees, and its queries must cover all of that.
package topic

import (
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Key is one thing that a change is about.
type Key struct{ kind, name string }

var (
	// Store is the key of records that belong to no account.
	Store = Key{kind: "of the store"}
	// Limits is the key of all limits. Their owner is known only from the current state.
	Limits = Key{kind: "any limits"}
)

// Account returns the key of an account's records, and of the record of the account itself.
func Account(id iam.AccountID) Key { return Key{"in account", string(id)} }

// LimitsBy returns the key of the limits that the callers of an account have changed.
func LimitsBy(id iam.AccountID) Key { return Key{"limits by", string(id)} }

// ServiceAccountsOf returns the key of a user's service accounts and their access keys.
func ServiceAccountsOf(user iam.UniqueID) Key { return Key{"service accounts of", string(user)} }

// Item returns the key of the records with a name, in any account. kind is an [iam.Table.Noun]. The key of a user includes its
// credentials, and the key of a group includes changes of its members.
func Item(kind, name string) Key { return Key{kind, iam.Fold(name)} }

// Append appends the keys of an entry, some of them repeatedly.
func Append(keys []Key, e *iam.HistoryEntry) []Key {
	for i := range e.Changed {
		r := &e.Changed[i]
		table, _, name := state.KeyOf(r.Is)
		keys = append(keys, Item(table.Noun(), name))
		switch table {
		case iam.TableLimits:
			keys = append(keys, Limits, LimitsBy(e.Actor.Account()))
		case iam.TableAccounts:
			keys = append(keys, Account(iam.AccountID(name)))
		case iam.TableUsers:
			was, is := groupsOf(r.Was.User), groupsOf(r.Is.User)
			keys = appendMissing(appendMissing(keys, was, is), is, was)
		}
		if state.AccountOf(&r.Was) == "" && state.AccountOf(&r.Is) == "" {
			keys = append(keys, Store)
		}
		keys = appendOwners(appendOwners(keys, &r.Was, r.Owner), &r.Is, r.Owner)
	}
	return keys
}

func appendOwners(keys []Key, c *iam.Change, owner iam.UniqueID) []Key {
	if account := state.AccountOf(c); account != "" {
		keys = append(keys, Account(account))
	}
	switch k := c.AccessKey; {
	case c.ServiceAccount != nil:
		return append(keys, Item(iam.TableUsers.Noun(), c.ServiceAccount.Parent), ServiceAccountsOf(owner))
	case k != nil && k.Owner.Kind == iam.KindServiceAccount:
		return append(keys, ServiceAccountsOf(owner))
	case k != nil && k.Owner.Kind == iam.KindUser:
		return append(keys, Item(iam.TableUsers.Noun(), k.Owner.Name))
	}
	return keys
}

func groupsOf(u *iam.User) []string {
	if u == nil {
		return nil
	}
	return u.MemberOf()
}

// appendMissing appends the keys of the groups that are not among others.
func appendMissing(keys []Key, groups, others []string) []Key {
	for _, g := range groups {
		if !slices.Contains(others, g) {
			keys = append(keys, Item(iam.TableGroups.Noun(), g))
		}
	}
	return keys
}

// Query selects the entries that have at least one key from each of its lists.
type Query [][]Key

// Matches reports whether q selects an entry with the given keys.
func (q Query) Matches(keys []Key) bool {
	for _, wanted := range q {
		if !slices.ContainsFunc(keys, func(k Key) bool { return slices.Contains(wanted, k) }) {
			return false
		}
	}
	return true
}
