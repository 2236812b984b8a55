package iam

import (
	"slices"
	"strconv"
	"strings"
)

// This file has the names by which released builds kept things in the form of others. Only package released uses them.

// OrganizationAccount is the account of the policies that stand for other records in stored bytes.
//
// Deprecated: use [Controls], [Limited] and [Flag].
const OrganizationAccount AccountID = "organizations"

// SharedBuckets returns the policy that stands for [FlagSharedBuckets].
//
// Deprecated: use [FlagSharedBuckets].
func SharedBuckets() *Policy {
	return &Policy{Account: OrganizationAccount, Name: "shared-buckets", Path: "/"}
}

// The paths of the limits of an account that is disabled, and of one that was deleted.
const disabledPath, deletedPath = "/disabled/", "/deleted/"

// Limits returns the policy that stands for the controls of the account: its versions are the service control policies,
// and its path says whether the account is disabled.
//
// Deprecated: use [Account.Controls].
func (a *Account) Limits() *Policy {
	p := &Policy{Account: OrganizationAccount, Name: string(a.ID), Path: "/"}
	if a.Status == Inactive {
		p.Path = disabledPath
	}
	for i, document := range a.ServiceControl {
		p.Versions = append(p.Versions, PolicyVersion{Number: uint32(i + 1), Document: document})
	}
	return p
}

// FormerAccount returns the policy that stands for the controls of a deleted account.
//
// Deprecated: use [DeletedAccount].
func FormerAccount(id AccountID) *Policy {
	return &Policy{Account: OrganizationAccount, Name: string(id), Path: deletedPath}
}

// Disables reports whether the policy stands for the controls of a disabled or deleted account.
//
// Deprecated: use [Controls.Disabled].
func (p *Policy) Disables() bool {
	return p.Account == OrganizationAccount && p.Path == disabledPath || p.Former()
}

// Former reports whether the policy is a [FormerAccount].
//
// Deprecated: use [Controls.Deleted].
func (p *Policy) Former() bool { return p.Account == OrganizationAccount && p.Path == deletedPath }

// Record returns the policy that stands for limits, which are its tags.
//
// Deprecated: use [Limited].
func (l Limits) Record(name string) *Policy {
	p := &Policy{Account: OrganizationAccount, Name: name, Path: "/"}
	for _, f := range l.fields() {
		if *f.value > 0 {
			p.Tags = append(p.Tags, Tag{f.name, strconv.FormatUint(*f.value, 10)})
		}
	}
	return p
}

// LimitsIn returns the limits of a policy that [Limits.Record] has made.
//
// Deprecated: use [Limited].
func LimitsIn(p *Policy) (l Limits) {
	for _, f := range l.fields() {
		for _, t := range p.Tags {
			if t.Key == f.name {
				*f.value, _ = strconv.ParseUint(t.Value, 10, 64) // as written above
			}
		}
	}
	return l
}

// AnyLimits is the name of the policy that stands for [FlagLimits], and begins the names of all limits.
//
// Deprecated: use [FlagLimits].
const AnyLimits = limitsPrefix

// Departure returns the instance profile that stands for a deleted user whom an identity provider knows by an id.
//
// Deprecated: use [DeletedUser].
func Departure(account AccountID, id string, at Time) *InstanceProfile {
	return &InstanceProfile{Account: DeparturesFrom(account), Name: DigestOf(id), Path: "/", Created: at}
}

// DeparturesFrom is the account with the departures from another one.
//
// Deprecated: use [DeletedUser].
func DeparturesFrom(account AccountID) AccountID { return "left-" + account }

// until separates a name from its end where both are one text. No name has a blank.
const until = " until "

// WithUntil returns the list of what lasts, and behind it what ends, each with its end in its name.
//
// Deprecated: use the lists of [Until] that users, groups and roles have.
func WithUntil[S ~string](lasting []S, ending []Until[S]) []S {
	if len(ending) == 0 {
		return lasting
	}
	all := slices.Clip(slices.Clone(lasting))
	for _, u := range ending {
		all = append(all, u.Name+until+S(strconv.FormatInt(int64(u.Expires), 10)))
	}
	return all
}

// CutUntil undoes [WithUntil], in the memory of the list.
//
// Deprecated: use the lists of [Until] that users, groups and roles have.
func CutUntil[S ~string](all []S) (lasting []S, ending []Until[S]) {
	first := slices.IndexFunc(all, func(text S) bool { return strings.IndexByte(string(text), ' ') >= 0 })
	if first < 0 {
		return all, nil
	}
	lasting = all[:first:first]
	for _, text := range all[first:] {
		name, number, _ := strings.Cut(string(text), until)
		expires, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			lasting = append(lasting, text)
			continue
		}
		ending = append(ending, Until[S]{S(name), Time(expires)})
	}
	if len(lasting) == 0 {
		lasting = nil
	}
	return lasting, ending
}

// NewestIndex stands for [Freshness.Newest] in answers and in the minimum index of a request. It is smaller than the index of
// any change that a client makes, so that sidecars and gateways of earlier releases, which take it for an ordinary one, do not
// wait for it in vain.
//
// Deprecated: pass on the index that an answer has, or use [Freshness].
const NewestIndex Index = 2
