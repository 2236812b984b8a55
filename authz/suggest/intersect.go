package suggest

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

const bucketARN = "arn:aws:s3:::"

// maxSteps limits the work for one pattern and one path.
const maxSteps = 10_000

// piece is a part of an Allow: one action on one resource pattern.
type piece struct {
	action     string
	resource   string // with isNot, all entries of NotResource, separated by separator
	isNot      bool
	conditions []policy.Condition // other than listing
	listing    listing
}

// separator joins texts of a policy. It is not valid UTF-8, so no text contains it.
const separator = "\xff"

// listing is a condition on s3:prefix. The zero value allows any request.
type listing struct {
	isRestricted bool
	prefixes     []string // patterns
	allowsAbsent bool
}

// intersector narrows statements to needs.
type intersector struct {
	context authz.Context
	traits  iam.AccessTraits // of all the principal's requests
}

func newIntersector(in Input) *intersector {
	x := &intersector{}
	in.Identity.Describe(&x.context)
	for _, access := range in.Summary {
		x.traits |= access.Principal.Traits
	}
	return x
}

// intersectAll returns the parts of the statements that allow a need.
func (x *intersector) intersectAll(allows []policy.Statement, n *Need) (pieces []piece) {
	for i := range allows {
		s := &allows[i]
		if slices.ContainsFunc(s.Actions.List, func(entry policy.Text) bool { return policy.EntryUse{Entry: entry.Value}.Matches(n.Action) }) == s.Actions.Not {
			continue
		}
		p := piece{action: n.Action}
		if p.conditions, p.listing = x.intersectListing(s.Conditions, n); p.listing.isRestricted && len(p.listing.prefixes) == 0 && !p.listing.allowsAbsent {
			continue
		}
		var resources []string
		resources, p.isNot = x.intersectResources(s.Resources, n)
		for _, p.resource = range resources {
			pieces = append(pieces, p)
		}
	}
	return pieces
}

// intersectResources narrows the resources of a statement to a need. If isNot is true, the result is a NotResource element.
func (x *intersector) intersectResources(e policy.Entries, n *Need) (resources []string, isNot bool) {
	var entries []string
	for _, entry := range e.List {
		entries = append(entries, entry.Value)
	}
	if n.Bucket == "" && e.Not {
		return []string{strings.Join(entries, separator)}, true
	}
	if n.Bucket == "" { // the resource is unknown or the list of buckets, but it is no object
		return slices.DeleteFunc(entries, func(entry string) bool { return strings.HasPrefix(entry, bucketARN) && strings.Contains(entry, "/") }), false
	}
	path, isPrefix := n.Bucket, false
	if n.Target == iam.TargetObject {
		path, isPrefix = n.Bucket+"/"+n.Path, n.IsPrefix
	}
	for _, entry := range entries {
		for _, tail := range x.intersectEntry(entry, path, isPrefix) {
			resources = append(resources, bucketARN+tail)
		}
	}
	if !e.Not {
		return resources, false
	}
	whole := bucketARN + formatPath(path, isPrefix)
	switch {
	case slices.Contains(resources, whole):
		return nil, false
	case len(resources) == 0 && !strings.Contains(strings.Join(entries, separator), "${"): // a variable without a value voids the statement
		return []string{whole}, false
	}
	return []string{strings.Join(entries, separator)}, true
}

func formatPath(path string, isPrefix bool) string {
	if isPrefix {
		return policy.Quote(path) + "*"
	}
	return policy.Quote(path)
}

// intersectEntry is intersectPattern for the bucket and key of an ARN pattern. A short ARN is completed with wildcards.
func (x *intersector) intersectEntry(entry, path string, isPrefix bool) []string {
	segments := append(strings.SplitN(entry, ":", 6), "*", "*", "*", "*", "*")
	for i, wanted := range []string{"arn", "aws", "s3", "", ""} {
		if len(x.intersectPattern(policy.ParsePattern(segments[i], true, false), wanted, false)) == 0 {
			return nil
		}
	}
	return x.intersectPattern(policy.ParsePattern(segments[5], true, true), path, isPrefix)
}

// intersectPattern returns patterns for the texts that match a pattern and are equal to path or, with isPrefix, begin with it. It runs
// the pattern over the path, and appends what remains of the pattern. Variables are retained. If a variable's value is needed and not
// known, the result is the whole pattern.
func (x *intersector) intersectPattern(pattern policy.Pattern, path string, isPrefix bool) (found []string) {
	type state struct {
		part, at int
		text     string // a pattern for path[:at]
	}
	seen := map[state]bool{}
	for pending := []state{{}}; len(pending) > 0; {
		s := pending[len(pending)-1]
		pending = pending[:len(pending)-1]
		if seen[s] {
			continue
		}
		seen[s] = true
		rest := path[s.at:]
		if rest == "" && (isPrefix || s.part == len(pattern)) {
			found = append(found, s.text+pattern[s.part:].String())
			continue
		}
		if s.part == len(pattern) {
			continue
		}
		part := pattern[s.part]
		value, isKnown := x.findValue(part)
		_, width := utf8.DecodeRuneInString(rest)
		switch next := s.text + policy.Quote(rest[:width]); {
		case !isKnown || len(seen) > maxSteps:
			return []string{pattern.String()}
		case part.Kind == policy.Any:
			pending = append(pending, state{s.part + 1, s.at, s.text}, state{s.part, s.at + width, next})
		case part.Kind == policy.One:
			if width > 0 {
				pending = append(pending, state{s.part + 1, s.at + width, next})
			}
		case strings.HasPrefix(rest, value):
			pending = append(pending, state{s.part + 1, s.at + len(value), s.text + policy.Pattern{part}.String()})
		case isPrefix && strings.HasPrefix(value, rest):
			found = append(found, s.text+pattern[s.part:].String())
		}
	}
	return found
}

// findValue returns the text of a part, or false for a variable that may differ between the principal's requests.
func (x *intersector) findValue(part policy.Part) (string, bool) {
	if part.Kind != policy.Variable {
		return part.Text, true
	}
	v, _ := x.context.Lookup(part.Text)
	k, _ := policy.KeyOf(part.Text)
	_, _, isTag := policy.TagOf(part.Text)
	switch {
	case len(v.Values) != 1 || part.HasDefault || x.traits&iam.TraitFederated != 0:
		return "", false
	case isTag:
		return v.Values[0], x.traits&iam.TraitTags == 0
	}
	return v.Values[0], k != policy.UserID || x.traits&iam.TraitSession == 0
}

// intersectListing narrows the conditions of a statement to the s3:prefix of a need. It leaves them unchanged if they test the key with
// anything but a single StringLike.
func (x *intersector) intersectListing(conditions []policy.Condition, n *Need) ([]policy.Condition, listing) {
	_, isKnown := s3.ParseAction(n.Action)
	if n.Target != iam.TargetListing && (n.Target != iam.TargetBucket || !isKnown || !s3.Carries(n.Action, policy.S3Prefix.String())) {
		return conditions, listing{}
	}
	var others []policy.Condition
	allowed, allowsAbsent, isTested := []policy.Text{{Value: "*"}}, true, false
	for _, c := range conditions {
		switch {
		case !strings.EqualFold(c.Key.Value, policy.S3Prefix.String()):
			others = append(others, c)
		case isTested || c.Operator.Comparison != policy.StringLike || c.Operator.Quantifier != policy.Single:
			return conditions, listing{}
		default:
			allowed, allowsAbsent, isTested = c.Values, c.Operator.IfExists, true
		}
	}
	l := listing{isRestricted: true, allowsAbsent: allowsAbsent && n.Target == iam.TargetBucket}
	for _, value := range allowed {
		if n.Target == iam.TargetListing {
			l.prefixes = append(l.prefixes, x.intersectPattern(policy.ParsePattern(value.Value, true, true), n.Path, n.IsPrefix)...)
		}
	}
	return others, l
}
