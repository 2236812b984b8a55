package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/health"
)

func newFinishRecovery(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "finish-recovery",
		Short: "End a recovery, once every bucket has an owner",
		Long: `End a restore, recovery or takeover. The status then stops reporting it, and gateways stop
closing buckets without an owner.

If the store has tenants, the command reads the bucket lists of all S3 servers from standard
input, as doorward bucket unowned does. If any bucket has no owner, it lists those buckets
and changes nothing. A bucket that is missing from the input would belong to the operator.`,
		Example: `  aws s3 ls --endpoint-url http://127.0.0.1:7070 --profile server | doorward cluster finish-recovery`,
		RunE: a.call(func(ctx context.Context, c *client.Client, _ []string) error {
			status, err := client.Get(ctx, c, v1.DescribeCluster)
			if err != nil {
				return err
			}
			if status.Recovery == nil {
				return withHint(errors.New("there is no unfinished recovery"), "`doorward status` reports one after a restore, recovery or takeover.")
			}
			if status.Recovery.ClosesBuckets {
				if err := a.checkAllBucketsOwned(ctx, c); err != nil {
					return err
				}
			}
			a.warnOfCopies(ctx, c)
			meta, err := client.Change(ctx, c, v1.FinishRecovery, v1.None{})
			return a.done(meta, err, "finished", "", "recovery finished")
		}),
	}
}

// warnOfCopies names the buckets that have a second copy, because a lost switch leaves no other trace in the store.
func (a *app) warnOfCopies(ctx context.Context, c *client.Client) {
	status, err := client.Get(ctx, c, v1.GetHealth)
	if err != nil {
		a.say("Warning: cannot check for buckets that were switched to another S3 server: %v", err)
	}
	var said []string // each gateway of a server reports the same
	for _, check := range status.Checks {
		isCopy := check.Code == health.BucketCopies.Code || check.Code == health.BucketCopyNeeded.Code
		if isCopy && !slices.Contains(said, check.Detail) {
			said = append(said, check.Detail)
			a.say("Warning: %s", check.Detail)
		}
	}
}

func (a *app) checkAllBucketsOwned(ctx context.Context, c *client.Client) error {
	names, err := a.readBucketList("doorward cluster finish-recovery")
	if err != nil {
		return err
	}
	if names, err = a.findUnowned(ctx, c, names); err != nil || len(names) == 0 {
		return err
	}
	return withHint(fmt.Errorf("the recovery was not finished, because these buckets have no owner: %s", strings.Join(names, " ")),
		"Assign each bucket, also the operator's own: doorward bucket assign BUCKET... ACCOUNT")
}
