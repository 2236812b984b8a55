package entity

import (
	"slices"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// CheckSomeAllow rejects service control policies that would deny every request. It accepts the stored policies, so that a client
// can send back an account that it has read.
func CheckSomeAllow(documents, stored []string) error {
	if len(documents) == 0 || slices.Equal(documents, stored) || slices.ContainsFunc(documents, hasAllow) {
		return nil
	}
	return iam.Errorf(iam.ValidationError, "None of the account's service control policies would have an Allow, so every request would be denied, "+
		`also for its root user. Add the statement {"Effect": "Allow", "Action": "*", "Resource": "*"}, or disable the account.`)
}

func hasAllow(document string) bool {
	parsed, err := policy.Parse([]byte(document), policy.ServiceControl)
	return err == nil && slices.ContainsFunc(parsed.Statements, func(s policy.Statement) bool { return s.Effect == policy.Allow })
}
