package call

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/guard"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// checkAllBuckets denies a report on all buckets if a Deny withholds that report on any bucket. It evaluates the policies as if such
// a Deny named "*", so the result does not depend on which buckets exist.
func (c *Authorization) checkAllBuckets(permission string, t Target) error {
	isReport := policy.IsBucketReport(permission) || permission == v1.GetApprovers.Permission
	if !isReport || t.ARN != "*" || t.Bucket != "" {
		return nil
	}
	parse := func(kind policy.Kind, text string) *policy.Document {
		return c.widenReportDenies(c.Node.Document(kind, text))
	}
	d := c.connection().Evaluate(parse, c.Caller.Policies, c.RequestFor(permission, t))
	if !guard.Forbids(d) {
		return nil
	}
	return iam.Errorf(iam.AccessDenied, "A policy denies you %s on some buckets, so you cannot use it for all buckets. Select one bucket.", permission)
}

// widenReportDenies returns a copy of a document in which each Deny on a bucket has the resource "*".
func (c *Authorization) widenReportDenies(d *policy.Document) *policy.Document {
	widened := *d
	widened.Statements = slices.Clone(d.Statements)
	for i, st := range d.Statements {
		namesBucket := slices.ContainsFunc(st.Resources.List, func(t policy.Text) bool {
			return policy.MayNameBucket(t.Value) && !c.isOutsideEnteredAccount(t.Value)
		})
		if st.Effect == policy.Deny && !st.Resources.Not && namesBucket {
			widened.Statements[i].Resources.List = []policy.Text{{Value: "*"}}
		}
	}
	return &widened
}

// isOutsideEnteredAccount reports whether a resource is the S3 ARN of a bucket that the account which the operator has entered does not own.
func (c *Authorization) isOutsideEnteredAccount(resource string) bool {
	name, isS3 := strings.CutPrefix(resource, "arn:aws:s3:::")
	b, isRecorded := c.View.Bucket(name)
	return c.Caller.Inside && isS3 && isRecorded && b.Account != c.Caller.Account
}
