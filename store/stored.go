package store

import (
	"iter"
	"log/slog"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// mostReported bounds the stored policies that are named in the log.
const mostReported = 100

// stored is a policy in the store, and where it is.
type stored struct {
	where    string
	document string
	kind     policy.Kind
}

// reportPolicies warns of policies that an earlier build took and this one would refuse,
// such as a Deny on an ARN that matches nothing. They keep their meaning.
func reportPolicies(v *state.View, log *slog.Logger) {
	type text struct {
		document string
		kind     policy.Kind
	}
	seen, reported := map[text]bool{}, 0
	for s := range storedPolicies(v) {
		if s.document == "" || seen[text{s.document, s.kind}] {
			continue
		}
		seen[text{s.document, s.kind}] = true
		if _, err := policy.Parse([]byte(s.document), s.kind); err != nil {
			log.Warn("a stored policy is no longer valid; replace it", "policy", s.where, "reason", err)
			if reported++; reported == mostReported {
				log.Warn("more stored policies may be invalid; correct the reported ones and restart this node", "reported", reported)
				return
			}
		}
	}
}

func storedPolicies(v *state.View) iter.Seq[stored] {
	return func(yield func(stored) bool) {
		for c := range v.All() {
			for _, s := range policiesIn(c) {
				if !yield(s) {
					return
				}
			}
		}
	}
}

// policiesIn are the policies in one record.
func policiesIn(c iam.Change) (all []stored) {
	inline := func(owner iam.ARN, policies []iam.InlinePolicy) {
		for _, p := range policies {
			all = append(all, stored{string(owner) + " " + p.Name, p.Document, policy.Identity})
		}
	}
	switch {
	case c.Policy != nil:
		all = append(all, stored{string(c.Policy.ARN()), c.Policy.DefaultDocument(), policy.Identity})
	case c.User != nil:
		inline(c.User.ARN(), c.User.Inline)
	case c.Group != nil:
		inline(c.Group.ARN(), c.Group.Inline)
	case c.Role != nil:
		inline(c.Role.ARN(), c.Role.Inline)
		all = append(all, stored{string(c.Role.ARN()) + " trust policy", c.Role.Trust, policy.Trust})
	case c.ServiceAccount != nil:
		all = append(all, stored{"service account " + string(c.ServiceAccount.Key), c.ServiceAccount.Policy, policy.Session})
	case c.Bucket != nil:
		all = append(all, stored{"bucket " + c.Bucket.Name, c.Bucket.Policy, policy.Resource})
	case c.Settings != nil:
		for _, level := range c.Settings.GuardRails {
			for _, document := range level {
				all = append(all, stored{"service control policies", document, policy.ServiceControl})
			}
		}
	}
	return all
}
