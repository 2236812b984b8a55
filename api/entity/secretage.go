package entity

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// onlyResetsAge reports whether setting a secret would change nothing but the age that key_max_age limits.
func onlyResetsAge(c *call.Call, id iam.AccessKeyID, secret string) bool {
	return c.View.Settings().KeyMaxAge != 0 && isSecretOf(c, id, secret)
}

// warnOfSameSecret warns that a secret keeps its age. It is no error, because scripts for MinIO set the same secrets in each run.
// It first authorizes cmd, which sets the secret: otherwise a caller who is not allowed to set the secret could test guesses.
func warnOfSameSecret(c *call.Call, cmd iam.Command) error {
	plan := c.NewPlan()
	if err := plan.Add(cmd); err != nil {
		return err
	}
	dryRun := *c // a dry run marks its call as one that revokes nothing
	if err := plan.Commit(&dryRun, call.Options{DryRun: true}); err != nil {
		return err
	}
	c.Warnings = append(c.Warnings, "The secret is unchanged, so key_max_age still counts from when it was first set. Choose another secret.")
	return nil
}
