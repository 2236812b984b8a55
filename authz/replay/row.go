package replay

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// evaluation is the replay of one row.
type evaluation struct {
	*run
	*caller
	row      *iam.AccessRow
	variants []variant     // the caller's, with the bucket policy
	owner    iam.AccountID // of the bucket
	// unknown is the reason why the effect of the bucket policy on the request is unknown; empty if it is known.
	unknown string

	// The current request.
	context      authz.Context
	request      authz.Request
	source       iam.AccessSource
	isNow        bool // its time is now; otherwise the time is undetermined
	isPrefixOpen bool // its s3:prefix may be anything
}

// evaluateRow returns the verdict for a row.
func (r *run) evaluateRow(c *caller, row *iam.AccessRow) Finding {
	e := r.newEvaluation(c, row)
	if finding, isDenied := e.findDeniedSample(); isDenied {
		return finding
	}
	paths, isComplete := e.listClasses()
	verdict, reason, isAlwaysDenied := AlreadyDenied, "", isComplete
	if !isComplete {
		verdict, reason = CannotTell, "the policies distinguish too many keys under the prefix"
	}
	for i, v := range e.variants {
		pair := e.readPair(v)
		for _, source := range e.listSources() {
			for _, path := range paths {
				e.describe(path, source, false)
				before, after := e.weigh(pair.before), e.weigh(pair.after)
				isAlwaysDenied = isAlwaysDenied && e.isDenial(after)
				if one, why := e.compare(pair, before, after); one > verdict {
					verdict, reason = one, why
					if i > 0 && one == CannotTell {
						reason = cmp.Or(v.assumption, "the inline session policy is not recorded")
					}
				}
			}
		}
	}
	if verdict == CannotTell && isAlwaysDenied {
		verdict, reason = Denied, "no request under the prefix would be allowed"
	}
	if verdict == AlreadyDenied && c.traits&iam.TraitSession != 0 && e.isInChangedStatement(paths) {
		verdict, reason = CannotTell, "the request appears to be denied already, but not every attribute of the session is recorded"
	}
	return c.newFinding(verdict, *row, reason)
}

// isInChangedStatement reports whether a removed Allow or an added Deny covers the row's action on one of the paths, regardless of
// its principals and conditions.
func (e *evaluation) isInChangedStatement(paths []string) bool {
	for _, v := range e.variants {
		x := e.findRestrictions(v, e.row.Action)
		for _, list := range [][]policy.Statement{x.removedAllows, x.addedDenies} {
			for i := range list {
				list[i].Conditions = nil
			}
		}
		removed, added := x.asPolicies()
		p := &pair{restrictions: &x, removed: e.read(removed), added: e.read(added)}
		for _, path := range paths {
			e.describe(path, iam.AccessSource{}, false)
			if e.mayBeRestricted(p) {
				return true
			}
		}
	}
	return false
}

func (r *run) newEvaluation(c *caller, row *iam.AccessRow) *evaluation {
	e := &evaluation{run: r, caller: c, row: row, variants: slices.Clone(c.variants), owner: row.Owner, isPrefixOpen: row.Target == iam.TargetAnyListing}
	r.reader.Open = e.isOpen
	hasBucket := row.Bucket != "" && !strings.EqualFold(row.Action, "s3:CreateBucket")
	if hasBucket && !row.ServerPolicy {
		e.owner = findBucket(r.Before, row.Bucket).Account
	}
	e.request = authz.Request{Action: row.Action, ResourceAccount: r.Account, Context: &e.context}
	if c.identity != nil {
		e.request.Principal = c.identity.Principal
	}
	if !hasBucket || e.owner != r.Account { // across accounts, the caller's policies must allow the request by themselves
		return e
	}
	before, after := findBucket(r.Before, row.Bucket), findBucket(r.After, row.Bucket)
	for i := range e.variants {
		e.variants[i].before.Resource, e.variants[i].after.Resource = r.policyOf(before), r.policyOf(after)
	}
	if row.ServerPolicy {
		e.unknown = "the S3 server stores the bucket policy"
	} else if e.namesSession(before.Policy) || e.namesSession(after.Policy) {
		e.unknown = "the bucket policy names a session, and session names are not recorded"
	}
	return e
}

// policyOf returns the policy of one of the account's buckets, or nil.
func (r *run) policyOf(b *iam.Bucket) *authz.Policy {
	if b.Policy == "" || b.Account != r.Account {
		return nil
	}
	return &authz.Policy{Name: "the bucket policy", Document: b.Policy}
}

// namesSession reports whether a bucket policy names a session that the caller may be.
func (e *evaluation) namesSession(document string) bool {
	var mark string
	switch e.request.Principal.Type {
	case authz.AssumedRole:
		mark = ":assumed-role/" + e.identity.Role.Name + "/"
	case authz.FederatedUser:
		mark = ":federated-user/"
	default:
		return false
	}
	return slices.ContainsFunc(e.parse(policy.Resource, document).Statements, func(s policy.Statement) bool {
		return slices.ContainsFunc(s.Principals.List, func(p policy.Principal) bool { return strings.Contains(p.Value, mark) })
	})
}

// pair is a variant that is ready to be evaluated.
type pair struct {
	variant
	before, after  authz.Bundle
	restrictions   *restrictions // nil until they are needed
	removed, added authz.Bundle  // see restrictions.asPolicies
}

func (e *evaluation) readPair(v variant) *pair {
	unexpired := v.before
	unexpired.Identity = unexpired.Identity.At(e.Now) // a permission that has expired cannot be lost
	return &pair{variant: v, before: e.read(unexpired), after: e.read(v.after)}
}

func (e *evaluation) read(p authz.Policies) authz.Bundle {
	if e.row.Bucket == "" {
		return e.reader.Read(p)
	}
	return e.reader.Read(p).On(e.row.Bucket)
}

// findDeniedSample looks for a recorded request that would be denied if it were repeated after the change.
func (e *evaluation) findDeniedSample() (Finding, bool) {
	pair := e.readPair(e.variants[0])
	for _, s := range e.row.Samples {
		if s.Day < e.From || !s.HasPath {
			continue
		}
		e.describe(s.Path, s.Source, true)
		if after := e.weigh(pair.after); e.isDenial(after) && e.weigh(pair.before).Effect != authz.Deny {
			finding := e.newFinding(Denied, *e.row, describeDenial(after.Decision))
			finding.Example = s.Path
			return finding, true
		}
	}
	return Finding{}, false
}

// isDenial reports whether a decision is certain to deny the request.
func (e *evaluation) isDenial(b authz.Balance) bool {
	return b.Effect == authz.Deny && (e.unknown == "" || b.Explicit && b.Layer != authz.ResourceLayer)
}

func describeDenial(d authz.Decision) string {
	if d.Explicit {
		return "denied by " + d.Policy
	}
	return "no policy allows it"
}

// compare returns the verdict for the current request, which may not have been made. It is never Denied.
func (e *evaluation) compare(p *pair, before, after authz.Balance) (Verdict, string) {
	switch {
	case e.traits&iam.TraitDeferred != 0 && before.Effect == authz.Deny && !before.Explicit && after.Effect == authz.Need:
		return CannotTell, describeOpenKeys(after.Keys) // an undetermined Allow is a denial, which the S3 server's policy cannot override
	case e.isDenial(before):
		return AlreadyDenied, ""
	case after.Effect == authz.Allow && (e.unknown == "" || after.Layer != authz.ResourceLayer && !e.changedBuckets[e.row.Bucket]):
		return Unaffected, ""
	case !e.mayBeRestricted(p):
		return Unaffected, ""
	case after.Effect == authz.Need:
		return CannotTell, describeOpenKeys(after.Keys)
	}
	return CannotTell, cmp.Or(e.unknown, "part of the prefix would be denied, and not every key is recorded")
}

// mayBeRestricted reports whether a removed Allow or an added Deny may apply to the current request.
func (e *evaluation) mayBeRestricted(p *pair) bool {
	if p.restrictions == nil {
		p.restrictions = new(e.findRestrictions(p.variant, e.row.Action))
		removed, added := p.restrictions.asPolicies()
		p.removed, p.added = e.read(removed), e.read(added)
	}
	if e.row.Target == iam.TargetVisibleBuckets {
		return !p.restrictions.isEmpty()
	}
	request := e.request
	request.Principal = authz.Principal{Type: authz.User, Account: e.Account}
	return p.removed.Weigh(&request).Effect != authz.Deny || p.added.Weigh(&request).Effect != authz.Allow
}

func describeOpenKeys(keys []string) string {
	if slices.ContainsFunc(keys, func(key string) bool { return strings.EqualFold(key, policy.CurrentTime.String()) }) {
		return "the permission expires or depends on the time"
	}
	if len(keys) > 1 {
		return strings.Join(keys, ", ") + " are not recorded"
	}
	return cmp.Or(strings.Join(keys, ""), "a condition key") + " is not recorded"
}

// listSources returns the sources of the row's requests in the period. The zero source stands for any.
func (e *evaluation) listSources() (all []iam.AccessSource) {
	for _, s := range e.row.Samples {
		if s.Day >= e.From && !slices.Contains(all, s.Source) {
			all = append(all, s.Source)
		}
	}
	if len(all) == 0 || e.row.MoreSources >= e.From {
		return []iam.AccessSource{{}}
	}
	return all
}
