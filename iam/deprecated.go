package iam

import (
	"slices"
	"strconv"
	"strings"
)

// This file has the names with which released builds encode some records as records of another type. Only package released
// uses them.

// OrganizationAccount is the account of the policies that encode other records in stored data.
//
// Deprecated: use [Controls], [Limited] and [Flag].
const OrganizationAccount AccountID = "organizations"

// SharedBuckets returns the policy that encodes [FlagSharedBuckets].
//
// Deprecated: use [FlagSharedBuckets].
func SharedBuckets() *Policy {
	return &Policy{Account: OrganizationAccount, Name: "shared-buckets", Path: "/"}
}

// The paths of the policies that encode a disabled account and a deleted account.
const disabledPath, deletedPath = "/disabled/", "/deleted/"

// Limits returns the policy that encodes the controls of the account. Its versions are the service control policies, and its
// path indicates whether the account is disabled.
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

// FormerAccount returns the policy that encodes the controls of a deleted account.
//
// Deprecated: use [DeletedAccount].
func FormerAccount(id AccountID) *Policy {
	return &Policy{Account: OrganizationAccount, Name: string(id), Path: deletedPath}
}

// Disables reports whether the policy encodes the controls of a disabled or deleted account.
//
// Deprecated: use [Controls.Disabled].
func (p *Policy) Disables() bool {
	return p.Account == OrganizationAccount && p.Path == disabledPath || p.Former()
}

// Former reports whether the policy is a [FormerAccount].
//
// Deprecated: use [Controls.Deleted].
func (p *Policy) Former() bool { return p.Account == OrganizationAccount && p.Path == deletedPath }

// Record returns the policy that encodes the limits in its tags.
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

// LimitsIn returns the limits in a policy from [Limits.Record].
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

// AnyLimits is the name of the policy that encodes [FlagLimits], and the prefix of the names of all limits records.
//
// Deprecated: use [FlagLimits].
const AnyLimits = limitsPrefix

// Departure returns the instance profile that encodes a deleted user with the given id at an identity provider.
//
// Deprecated: use [DeletedUser].
func Departure(account AccountID, id string, at Time) *InstanceProfile {
	return &InstanceProfile{Account: DeparturesFrom(account), Name: DigestOf(id), Path: "/", Created: at}
}

// DeparturesFrom returns the account that holds the [Departure] records of another account.
//
// Deprecated: use [DeletedUser].
func DeparturesFrom(account AccountID) AccountID { return "left-" + account }

// until separates a name from its expiration time in one string. No name contains a space.
const until = " until "

// WithUntil returns the permanent names, followed by the expiring names with their expiration times appended.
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

// CutUntil reverses [WithUntil]. The result shares the memory of the list.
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

// NewestIndex encodes [Freshness.Newest] in responses and in the minimum index of a request. It is smaller than the index of
// any change that a client makes, so sidecars and gateways of earlier releases, which treat it as an ordinary index, do not
// wait for it.
//
// Deprecated: pass on the index from a response, or use [Freshness].
const NewestIndex Index = 2
