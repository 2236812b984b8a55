package client

import (
	"context"

	"github.com/doorward/doorward/iam"
)

// PolicyVersion is a version of a managed policy.
type PolicyVersion struct {
	ID      string `xml:"VersionId" json:"version"`
	Default bool   `xml:"IsDefaultVersion" json:"default"`
	Created string `xml:"CreateDate" json:"created"`
}

// ListPolicyVersions returns the versions of a managed policy.
func (c *Client) ListPolicyVersions(ctx context.Context, arn iam.ARN) ([]PolicyVersion, error) {
	return list[PolicyVersion](ctx, c, "ListPolicyVersions", form("PolicyArn", string(arn)))
}

// CreatePolicyVersion adds a version to a managed policy and makes it the default.
func (c *Client) CreatePolicyVersion(ctx context.Context, arn iam.ARN, document string) (PolicyVersion, Meta, error) {
	var result struct{ PolicyVersion PolicyVersion }
	meta, err := c.query(ctx, iamService, "CreatePolicyVersion",
		form("PolicyArn", string(arn), "PolicyDocument", document, "SetAsDefault", "true"), &result)
	return result.PolicyVersion, meta, err
}

// DeletePolicyVersion deletes a version that is not the default.
func (c *Client) DeletePolicyVersion(ctx context.Context, arn iam.ARN, version string) (Meta, error) {
	return c.query(ctx, iamService, "DeletePolicyVersion", form("PolicyArn", string(arn), "VersionId", version), nil)
}

// SetDefaultPolicyVersion makes a version the default, which is the version in effect.
func (c *Client) SetDefaultPolicyVersion(ctx context.Context, arn iam.ARN, version string) (Meta, error) {
	return c.query(ctx, iamService, "SetDefaultPolicyVersion", form("PolicyArn", string(arn), "VersionId", version), nil)
}
