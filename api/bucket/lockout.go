package bucket

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/guard"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// checkLockout warns if the caller, over the same connection, could neither replace nor delete the new policy of a bucket. With the
// header [v1.LockoutHeader], it rejects the policy instead.
func checkLockout(c *call.Call, asked *s3.Result, b *iam.Bucket) error {
	policies, need := c.Caller.Policies, &asked.Needs[0]
	policies.Resource = &authz.Policy{Name: "policy of bucket " + b.Name, Document: b.Policy}
	var d authz.Decision
	for _, action := range []s3.Action{s3.DeleteBucketPolicy, s3.PutBucketPolicy} {
		d = c.Evaluate(policies, &authz.Request{
			Principal: c.Caller.Principal, Action: action.Name(), Resource: need.Resource, ResourceAccount: c.EvaluatedOwner(b.Account),
			Context: bucketConditions(c, asked, need, b.Account),
		})
		if d.Allowed() {
			return nil
		}
	}
	cause, remedy := "No statement allows you to change this policy again.", "Unless another user is still allowed to, only the account's root user can remove it."
	if d.Explicit && d.Layer == authz.ResourceLayer && d.Statement >= 0 {
		cause = fmt.Sprintf("Statement %d denies you changing this policy again: %s.", d.Statement+1, printStatement(b.Policy, d.Statement))
	}
	if c.Node.PolicyRecovery {
		remedy = "In this development store, an administrator can still delete it."
	}
	if c.HTTP.Header.Get(v1.LockoutHeader) == v1.RejectLockout {
		return iam.Errorf(v1.PolicyLocksOutCaller, "The policy would lock you out of the bucket %s. %s %s", b.Name, cause, remedy)
	}
	c.Warnings = append([]string{fmt.Sprintf("the policy locks you out of the bucket %s. %s %s", b.Name, cause, remedy)}, c.Warnings...)
	return nil
}

// maxShownStatement leaves room in the header of warnings.
const maxShownStatement = 600

// printStatement returns a statement of a bucket policy on one line.
func printStatement(document string, index int) string {
	statement := policy.ParseStored([]byte(document), policy.Resource).Statements[index : index+1]
	text := strings.Join(strings.Fields(string(policy.Print(&policy.Document{Kind: policy.Resource, Statements: statement}))), " ")
	text = text[strings.IndexByte(text, '[')+1 : strings.LastIndexByte(text, ']')]
	if len(text) > maxShownStatement {
		text = strings.ToValidUTF8(text[:maxShownStatement], "") + "..."
	}
	return strings.TrimSpace(text)
}

// recoverPolicy reports whether a development store allows a call that only the bucket's policy denies; see [call.Config.PolicyRecovery].
func recoverPolicy(c *call.Call, asked *s3.Result, b Bucket) bool {
	if !c.Node.PolicyRecovery || asked.Operation != s3.OpDeleteBucketPolicy && asked.Operation != s3.OpGetBucketPolicy {
		return false
	}
	b.Policy = ""
	if authorizeCall(c, asked, b) != nil || c.Need("doorward:AssignBucket", call.Target{ARN: iam.ARN(asked.Needs[0].Resource)}) != nil {
		return false
	}
	c.Basis |= guard.PolicyRecovery
	return true
}
