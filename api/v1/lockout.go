package v1

import "github.com/doorward/doorward/iam"

// With LockoutHeader set to RejectLockout, PutBucketPolicy fails with PolicyLocksOutCaller if the caller could not change the policy again.
const (
	LockoutHeader                 = "X-Doorward-Lockout"
	RejectLockout                 = "reject"
	PolicyLocksOutCaller iam.Code = "PolicyLocksOutCaller"
)
