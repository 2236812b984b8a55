package status

import (
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// listUnmatchedSCIM returns the accounts whose SCIM connection ends no SSO access.
func listUnmatchedSCIM(v *state.View) (accounts []iam.AccountID) {
	for _, u := range entity.ListSCIMUsers(v) {
		if entity.IsSCIMUnmatched(v, u.Account) {
			accounts = append(accounts, u.Account)
		}
	}
	return accounts
}

func (c *checker) checkOffboarding() {
	if len(c.rejectedSteps) > 0 {
		c.raise(health.FollowUpFailing.New("%s", strings.TrimSuffix(c.rejectedSteps[0].Error(), ".")))
	}
	for _, account := range c.unmatchedSCIM {
		c.raise(health.SCIMUnmatched.New("no provisioned user matches an SSO user").Named(string(account)))
	}
}
