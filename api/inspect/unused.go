package inspect

import (
	"iter"
	"strconv"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

const (
	unusedDays = 90

	// maxPoliciesPerPage limits the policies that one page reads, because each is compared with all activity of its holders.
	maxPoliciesPerPage = 500
)

// ListUnused lists the policies that have holders and contain permissions that were not used in a period.
func ListUnused(c *call.Call) (*v1.Unused, error) {
	days := v1.UnusedFor.In(c.Form, unusedDays)
	var known nodeapi.LastUses
	if c.Form["Marker"] == "" {
		known = c.Node.Activity.Known(c.Context).For(c.Caller.Account)
	} else { // the first page has just queried all nodes, which can take seconds
		known = c.Node.LastUses(c.Context, c.Caller.Account)
	}
	from := c.Now.Day() - iam.Day(days) + 1
	wanted := func(p *grant) bool {
		one := c.Form["policy"]
		return c.Matches(p.name) && (one == "" || iam.Fold(one) == iam.Fold(p.name) && !isShadowed(c, p) || one == string(p.arn))
	}
	found, people := []v1.UnusedPolicy{}, directoryPolicies(c)
	placed := &placedUses{c: c, hasGap: true} // the summary covers no longer period
	if days <= summary.RetentionDays {
		placed = findPlacedUses(c)
	}
	blind := known.People == 0 || known.People > from
	keep := func(p grant) bool {
		if !wanted(&p) || people[p.arn] && blind && c.Form["policy"] == "" {
			return false
		}
		if people[p.arn] {
			p.ldapUsers = iam.PeopleWith(c.Caller.Account, p.arn)
		}
		x, some := findUnused(&p, &known, placed, from)
		if people[p.arn] && blind {
			x, some = v1.UnusedPolicy{Policy: p.name, ARN: p.arn, Builtin: p.isBuiltin, Actions: []v1.UnusedEntry{}, People: true}, true
		}
		if some {
			found = append(found, x)
		}
		return some
	}
	shown, end, err := call.PageWithin(c, func(after string) iter.Seq[grant] { return listPolicyGrants(c, after) }, grant.marker, keep, maxPoliciesPerPage)
	return &v1.Unused{
		Since: formatDay(known.Since), Complete: known.Since <= from && !known.Full && len(known.Nodes) == 0,
		Policies: found[:len(shown)], Page: v1.Page{Marker: end.Marker}, SilentNodes: c.NodeIDs(known.Nodes),
	}, err
}

// isShadowed reports whether the name of a built-in policy means a policy of the caller's account.
func isShadowed(c *call.Call, p *grant) bool {
	own, exists := c.View.PolicyNamed(c.Caller.Account, p.name)
	return p.isBuiltin && exists && own.ARN() != p.arn
}

// directoryPolicies returns the policies that are mapped to users of the LDAP directory.
func directoryPolicies(c *call.Call) map[iam.ARN]bool {
	held := map[iam.ARN]bool{}
	if directory := c.Node.Directory(c.Caller.Account); directory != nil {
		for _, m := range entity.Mapping(c, directory) {
			held[m.ARN] = m.ARN != ""
		}
	}
	return held
}

func formatDay(d iam.Day) string { return d.Time().ISO()[:len("2026-12-20")] }

// grant is a policy and the principals that have it, possibly with duplicates.
type grant struct {
	name      string
	arn       iam.ARN // of a managed policy
	mark      string  // likewise
	isBuiltin bool
	on        iam.Ref // of an inline one
	document  string
	to        iter.Seq[iam.Ref]
	ldapUsers iam.Ref // the LDAP users who have it; zero if none
}

// listPolicyGrants yields the managed policies that the account can attach and then its inline policies, starting after a marker.
func listPolicyGrants(c *call.Call, after string) iter.Seq[grant] {
	return func(yield func(grant) bool) {
		if strings.Contains(after, " ") {
			inlineGrants(c, strings.TrimPrefix(after, inlineMark), yield)
			return
		}
		for p := range entity.Policies(c, after) {
			holders := grantees(c, c.View.AttachedTo(p.ARN(), c.Caller.Account))
			if !yield(grant{name: p.Name, arn: p.ARN(), mark: entity.PolicyMark(c, p), isBuiltin: p.Builtin, document: p.DefaultDocument(), to: holders}) {
				return
			}
		}
		inlineGrants(c, "", yield)
	}
}

// inlineMark is the prefix of the markers of inline policies. Only these markers contain a space.
const inlineMark = ":"

func (g grant) marker() string {
	if g.arn != "" {
		return g.mark
	}
	return inlineMark + entity.PrincipalMark(g.on) + " " + g.name
}

// inlineGrants yields the inline policies of users, groups and roles, starting after a marker.
func inlineGrants(c *call.Call, after string, yield func(grant) bool) {
	holder := after[:max(strings.LastIndexByte(after, ' '), 0)]
	of := func(ref iam.Ref) bool {
		e, err := entity.Lookup(c, ref.Kind, ref.Name)
		if err != nil {
			return true // deleted between two pages
		}
		for _, p := range e.Inline {
			g := grant{name: p.Name, on: ref, document: p.Document, to: grantees(c, singleRef(ref))}
			if (entity.PrincipalMark(ref) != holder || g.marker() > inlineMark+after) && !yield(g) {
				return false
			}
		}
		return true
	}
	kind, name, _ := strings.Cut(holder, " ")
	if number, err := strconv.ParseUint(kind, 10, 8); err == nil && !of(iam.Ref{Account: c.Caller.Account, Kind: iam.Kind(number), Name: name}) {
		return
	}
	for ref := range listPrincipals(c, holder) {
		if ref.Kind == iam.KindServiceAccount || ref.Kind >= iam.KindUser && !of(ref) {
			return
		}
	}
}

// findUnused returns a policy's unused permissions. It reports false if the policy has no holders or was fully used.
func findUnused(p *grant, known *nodeapi.LastUses, placed *placedUses, from iam.Day) (x v1.UnusedPolicy, some bool) {
	document, err := policy.Parse([]byte(p.document), policy.Identity)
	if err != nil {
		return x, false
	}
	last := map[string]iam.Day{}
	x = v1.UnusedPolicy{Policy: p.name, ARN: p.arn, Builtin: p.isBuiltin}
	if p.arn == "" {
		x.Grant = describeGrant(p.name, p.document)
	}
	switch p.on.Kind {
	case iam.KindUser:
		x.User = p.on.Name
	case iam.KindGroup:
		x.Group = p.on.Name
	case iam.KindRole:
		x.Role = p.on.Name
	}
	used := func(by iam.Ref) {
		for action, use := range placed.narrow(by, known.Of(by), []*policy.Document{document}) {
			last[action] = max(last[action], use.day)
		}
	}
	seen := map[iam.Ref]bool{}
	for ref := range p.to {
		if !seen[ref] {
			seen[ref] = true
			used(ref)
		}
	}
	if x.Holders = len(seen); x.Holders == 0 && p.ldapUsers == (iam.Ref{}) {
		return x, false
	}
	if p.ldapUsers != (iam.Ref{}) {
		used(p.ldapUsers)
	}
	unused, narrow := policy.WithoutUnused(document, func(action string) bool { return last[action] >= from })
	for _, entry := range unused {
		row := v1.UnusedEntry{Action: entry.Entry, Used: entry.Used}
		day := iam.Day(0)
		for action, used := range last {
			if used > day && entry.Matches(action) {
				day, row.LastUsed = used, formatDay(used)
			}
		}
		x.Actions = append(x.Actions, row)
	}
	if narrow != nil {
		x.Document = string(policy.Print(narrow))
	}
	return x, len(unused) > 0
}

// grantees yields the users and roles among holders, and the members of the groups among them.
func grantees(c *call.Call, holders iter.Seq[iam.Ref]) iter.Seq[iam.Ref] {
	return func(yield func(iam.Ref) bool) {
		for ref := range holders {
			if ref.Kind != iam.KindGroup {
				if !yield(ref) {
					return
				}
				continue
			}
			for u := range c.View.MembersOf(ref.Account, ref.Name) {
				if !yield(u.Ref()) {
					return
				}
			}
		}
	}
}
