package guard

import (
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// maxInstants is the maximum number of instants to test. If the caller's policies have more, a permission expires at the first.
const maxInstants = 100

// AllowedUntil returns the first instant before end at which an identity loses a permission, or zero if there is none. Attachments and
// memberships expire, and policies have time conditions.
func (c *Request) AllowedUntil(who *authz.Identity, trust *authz.Policy, end iam.Time, may func(at iam.Time) bool) iam.Time {
	return firstFailure(c.instants(who, trust), end, may)
}

// firstFailure returns the first of the instants before end at which may is false, or zero.
func firstFailure(instants []iam.Time, end iam.Time, may func(at iam.Time) bool) iam.Time {
	if end != 0 {
		before, _ := slices.BinarySearch(instants, end)
		instants = instants[:before]
	}
	for _, at := range instants {
		if len(instants) > maxInstants || !may(at) {
			return at
		}
	}
	return 0
}

// instants returns the future instants, sorted, at which a time condition can change its result. It covers all policies that apply to
// the identity, because a Deny can also start to apply.
func (c *Request) instants(who *authz.Identity, trust *authz.Policy) (all []iam.Time) {
	read := func(kind policy.Kind, set ...authz.Policy) {
		for _, p := range set {
			all = append(all, instantsIn(c.Parse(kind, p.Document))...)
		}
	}
	own := who.Policies
	read(policy.Identity, own.Identity...)
	for _, level := range own.ServiceControl {
		read(policy.ServiceControl, level...)
	}
	if own.Parent != nil {
		read(policy.Identity, *own.Parent...)
	}
	if own.Boundary != nil {
		read(policy.Boundary, *own.Boundary)
	}
	if own.Session != nil {
		read(policy.Session, *own.Session...)
	}
	if trust != nil {
		read(policy.Trust, *trust)
	}
	all = slices.DeleteFunc(all, func(at iam.Time) bool { return at <= c.Now })
	slices.Sort(all)
	return slices.Compact(all)
}

func instantsIn(d *policy.Document) (all []iam.Time) {
	for _, s := range d.Statements {
		for _, condition := range s.Conditions {
			if !isTimeCondition(condition) {
				continue
			}
			for _, v := range condition.Values {
				if at, ok := policy.ParseDate(v.Value); ok { // depending on the operator, the result changes at the instant or one second later
					all = append(all, iam.At(at.Second()), iam.At(at.Second().Add(time.Second)))
				}
			}
		}
	}
	return all
}

// isTimeCondition reports whether a condition tests the time of the request.
func isTimeCondition(c policy.Condition) bool {
	return strings.EqualFold(c.Key.Value, policy.CurrentTime.String()) || strings.EqualFold(c.Key.Value, policy.EpochTime.String())
}
