package inspect

import (
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

// placedUses derives from the access summary on which resources users and roles have used an S3 action. The last uses have only the action.
type placedUses struct {
	c          *call.Call
	rows       map[iam.UniqueID]map[string][]*iam.AccessRow // by principal and action
	incomplete map[iam.UniqueID]bool
	hasGap     bool // the rows of any principal may be incomplete
}

// lastUse is the last use of an action under some policies.
type lastUse struct {
	day           iam.Day // zero if the summary shows only other resources
	bucketUnknown bool    // the use may have been on other resources
}

// findPlacedUses queries the nodes for the access summary of the caller's account.
func findPlacedUses(c *call.Call) *placedUses {
	p := &placedUses{c: c, rows: map[iam.UniqueID]map[string][]*iam.AccessRow{}, incomplete: map[iam.UniqueID]bool{}, hasGap: true}
	if c.Node.AccessSummary == nil {
		return p
	}
	from := c.Now.Day() + 1 - summary.RetentionDays
	t := c.Node.AccessSummary.Select(c.Context, from, func(who *iam.AccessPrincipal) bool { return who.Ref.Account == c.Caller.Account })
	began := max(from.Time(), c.View.Store().Created)
	p.hasGap = len(t.SilentNodes)+len(t.DisconnectedSidecars) > 0 || t.Since > began ||
		slices.ContainsFunc(t.Unreported, func(r iam.AccessReporter) bool { return r.Limit >= began })
	for _, access := range t.Principals {
		who := &access.Principal
		if who.Traits&iam.TraitAll != 0 && (who.Ref.Account == "" || who.Ref.Account == c.Caller.Account) {
			p.hasGap = true
		}
		if access.Dropped != 0 {
			p.incomplete[who.ID] = true
		}
		if p.rows[who.ID] == nil {
			p.rows[who.ID] = map[string][]*iam.AccessRow{}
		}
		for i := range access.Rows {
			row := &access.Rows[i]
			p.rows[who.ID][row.Action] = append(p.rows[who.ID][row.Action], row)
		}
	}
	return p
}

// narrow limits a principal's last uses to the resources that the documents may cover, and omits the actions that they cannot allow.
// A false "unused" gets live access revoked, so a use that the summary cannot place counts for every document.
func (p *placedUses) narrow(by iam.Ref, days map[string]iam.Day, documents []*policy.Document) map[string]lastUse {
	rows, isComplete := p.rowsOf(by)
	uses := map[string]lastUse{}
	for _, action := range slices.AppendSeq(slices.Collect(maps.Keys(days)), maps.Keys(rows)) { // the summary is reported first
		if _, isDone := uses[action]; isDone {
			continue
		}
		allowing := slices.DeleteFunc(slices.Clone(documents), func(d *policy.Document) bool { return !d.MayAllow(action) })
		if len(allowing) == 0 {
			continue
		}
		covered, anywhere := findLastDays(rows[action], allowing)
		switch day := max(days[action], anywhere); {
		case !strings.HasPrefix(action, "s3:"):
			uses[action] = lastUse{day: day}
		case covered >= day, isComplete && anywhere >= day:
			uses[action] = lastUse{day: covered}
		default:
			uses[action] = lastUse{day: day, bucketUnknown: true}
		}
	}
	return uses
}

func (p *placedUses) rowsOf(by iam.Ref) (byAction map[string][]*iam.AccessRow, isComplete bool) {
	if by.Kind != iam.KindUser && by.Kind != iam.KindRole {
		return nil, false
	}
	e, err := entity.Lookup(p.c, by.Kind, by.Name)
	if err != nil {
		return nil, false
	}
	return p.rows[e.ID()], !p.hasGap && !p.incomplete[e.ID()]
}

// findLastDays returns the last day of the rows that a document may cover, and that of all rows.
func findLastDays(rows []*iam.AccessRow, documents []*policy.Document) (covered, anywhere iam.Day) {
	for _, row := range rows {
		anywhere = max(anywhere, row.Last)
		if row.Last > covered && slices.ContainsFunc(documents, func(d *policy.Document) bool { return mayCover(d, row) }) {
			covered = row.Last
		}
	}
	return covered, anywhere
}

// mayCover reports whether a document may apply to a request of a row. If in doubt, it does.
func mayCover(d *policy.Document, row *iam.AccessRow) bool {
	target, isPrefix := entity.ObjectARN+row.Bucket, false
	switch row.Target {
	case iam.TargetOther:
		return true
	case iam.TargetVisibleBuckets: // every grant allows it, so it is no use of one bucket
		target = entity.ObjectARN
	case iam.TargetObject:
		target, isPrefix = target+"/"+row.Path, row.IsPrefix
	case iam.TargetListing:
		places, _ := entity.PlacesIn(d, row.Bucket)
		overlaps := func(place string) bool {
			place = strings.TrimSuffix(place, "*")
			return strings.HasPrefix(row.Path, place) || strings.HasPrefix(place, row.Path)
		}
		if places != nil && !slices.ContainsFunc(places, overlaps) {
			return false
		}
	}
	return slices.ContainsFunc(d.Statements, func(s policy.Statement) bool {
		return s.Effect == policy.Allow && (s.Resources.Not || slices.ContainsFunc(s.Resources.List, func(r policy.Text) bool {
			text, exact := entity.LiteralPrefix(policy.ParsePattern(r.Value, true, d.HasVariables()))
			return text == target || !exact && strings.HasPrefix(target, text) || isPrefix && strings.HasPrefix(text, target)
		}))
	})
}
