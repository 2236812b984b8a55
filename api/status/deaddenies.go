package status

import (
	"crypto/sha256"
	"sync"

	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// denyLinter finds the buckets whose policy has a Deny that cannot match. It caches the results for each account's current
// policies, because the console polls the status.
type denyLinter struct {
	results sync.Map // from iam.AccountID to an immutable lintResults
}

type lintResults map[[sha256.Size]byte]bool

func (l *denyLinter) listBuckets(v *state.View, account iam.AccountID, lint func(document string) bool) (names []string) {
	cached, _ := l.results.Load(account)
	previous, _ := cached.(lintResults)
	current := lintResults{}
	for b := range v.BucketsWithin(account, "") {
		if b.Policy == "" {
			continue
		}
		digest := sha256.Sum256([]byte(b.Policy))
		isDead, isKnown := previous[digest]
		if !isKnown {
			isDead = lint(b.Policy)
		}
		current[digest] = isDead
		if isDead {
			names = append(names, b.Name)
		}
	}
	l.results.Store(account, current)
	return names
}

func hasDeadDeny(stored string) bool {
	own, _ := publicaccess.Split(stored)
	return len(policy.FindDeadDenies(policy.ParseStored([]byte(own), policy.Resource), s3.Carries)) > 0
}

func (c *checker) checkBucketPolicies() {
	if names := c.withDeadDenies; len(names) > 0 {
		c.raise(health.DenyCannotMatch.New("buckets with a Deny that cannot match: %s", health.Abridge(names)).WithArg(names[0]))
	}
}
