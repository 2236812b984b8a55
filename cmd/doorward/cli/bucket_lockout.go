package cli

import (
	"context"
	"errors"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// putBucketPolicy sets a bucket policy. On a terminal, it prompts before a policy that locks out its author. Otherwise the store warns.
func (a *app) putBucketPolicy(ctx context.Context, c *client.Client, bucket, document string, yes bool) (client.Meta, error) {
	if !yes && a.isTerminal() {
		meta, err := c.PutBucketPolicyUnlessLockedOut(ctx, bucket, document)
		lockout, ok := errors.AsType[*client.Error](err)
		if !ok || lockout.Code != v1.PolicyLocksOutCaller {
			return meta, err
		}
		a.say("%s", lockout.Message)
		if err := a.promptYesNo(ctx, "Save the policy? [y/N] ", "nothing was changed"); err != nil {
			return client.Meta{}, err
		}
	}
	return c.PutBucketPolicy(ctx, bucket, document)
}
