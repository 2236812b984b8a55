package guard

import (
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// unmatched authorizes a change of an SSO user's cleared matches. Clearing one lifts the restrictions of the provisioned user.
func (g *guard) unmatched(e *effect.Effect) error {
	was, is := e.Record.Before.User, e.Record.After.User
	queries := []query{{permission: "iam:UpdateUser", on: targetOf(e.Record.After)}}
	for _, id := range is.Unmatched {
		if provisioned, ok := g.After.ProvisionedUser(is.Account, id); ok && (was == nil || !slices.Contains(was.Unmatched, id)) {
			g.verdict.Depends = append(g.verdict.Depends, authz.Record{Table: iam.TableUsers, Account: is.Account, Name: iam.Fold(provisioned.Name)})
			queries = append(queries, g.queriesToLift(g.After, provisioned)...)
		}
	}
	return g.needAll(queries)
}

// deletedMatch authorizes an administrator's deletion of a provisioned user, which lifts its Denies for the SSO users that remain.
func (g *guard) deletedMatch(u *iam.User) error {
	if len(g.After.SSOUsersMatching(u))+len(g.After.MatchedByID(u)) == 0 {
		return nil
	}
	return g.needAll(g.queriesToLift(g.View, u))
}

func (g *guard) needAll(queries []query) error {
	for _, q := range queries {
		if err := g.need(q); err != nil {
			return err
		}
	}
	return nil
}

// queriesToLift returns the calls that would enable a provisioned user, and remove each Deny that its SSO users inherit.
func (g *guard) queriesToLift(v *state.View, u *iam.User) (all []query) {
	isManagedDeny := func(arn iam.ARN) bool {
		p, ok := v.Policy(arn)
		return ok && g.Parse(policy.Identity, p.DefaultDocument()).Denies()
	}
	user := targetOf(iam.Change{User: u})
	if u.IsDisabled() {
		all = append(all, query{permission: "iam:UpdateUser", on: user})
	}
	if slices.ContainsFunc(u.Inline, g.isInlineDeny) {
		all = append(all, query{permission: "iam:DeleteUserPolicy", on: user})
	}
	for _, arn := range iam.NamesUntil(u.Attached, u.AttachedUntil) {
		if isManagedDeny(arn) {
			all = append(all, query{permission: "iam:DetachUserPolicy", on: user, with: Parameters{Policy: arn}})
		}
	}
	for _, name := range u.MemberOf() {
		group, ok := v.Group(u.Account, name)
		if ok && (slices.ContainsFunc(group.Inline, g.isInlineDeny) || slices.ContainsFunc(iam.NamesUntil(group.Attached, group.AttachedUntil), isManagedDeny)) {
			all = append(all, query{permission: "iam:RemoveUserFromGroup", on: Target{ARN: group.ARN()}})
		}
	}
	for ref := range v.Naming(u.ARN()) { // another account's bucket must not make a wrong match permanent
		if b, ok := v.Bucket(ref.Name); ok && ref.Kind != iam.KindRole && b.Account == u.Account && g.deniesPrincipal(b, u.ARN()) {
			all = append(all, g.onBucket("s3:PutBucketPolicy", b))
		}
	}
	return all
}

func (g *guard) isInlineDeny(p iam.InlinePolicy) bool {
	return g.Parse(policy.Identity, p.Document).Denies()
}

func (g *guard) deniesPrincipal(b *iam.Bucket, arn iam.ARN) bool {
	return slices.ContainsFunc(g.Parse(policy.Resource, b.Policy).Statements, func(s policy.Statement) bool {
		return s.Effect == policy.Deny && slices.ContainsFunc(s.Principals.List, func(p policy.Principal) bool { return iam.ARN(p.Value) == arn })
	})
}
