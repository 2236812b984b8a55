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
	"github.com/doorward/doorward/iam"
)

// unverified is the value of --accept for a switch without a gateway that has both servers.
const unverified = "unverified"

// acceptableDifferences are the values of --accept.
var acceptableDifferences = append(slices.Clip(v1.AcceptableDifferences), unverified)

// bucketSwitch holds the arguments and flags of the command.
type bucketSwitch struct {
	bucketMove
	force, applyRules bool
	accepted          []string
}

func newBucketSwitch(a *app) *cobra.Command {
	var s bucketSwitch
	cmd := &cobra.Command{
		Use:   "switch BUCKET BACKEND",
		Short: "Verify the copy of a frozen bucket, and serve it from another S3 server",
		Long: `Serve a frozen bucket from another S3 server, and accept writes again. A gateway first compares
the bucket with its copy, as ` + "`doorward bucket compare`" + ` does. A difference or a failed listing
rejects the switch, and the bucket stays frozen. If nothing else differs, the copy gets the
bucket's folder objects, tags, locks, default retention and lifecycle rules. With --force, or if
missing, extra or content is accepted, the copy may be the newer one, and is not changed.

If no gateway has both servers, the switch needs --accept unverified. If gateways are
connected, one must have the target; for a target that only a sidecar serves, add --force.

The command copies no other objects. The owner, the policy and the limits stay. The copy at the
previous server remains, but is no longer served. Open multipart uploads must start again.`,
		Example: `  doorward bucket switch photos ceph
  doorward bucket switch photos ceph --accept hidden,versions`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			s.bucket, s.target = parseBucketName(args[0]), args[1]
			return a.switchBucket(ctx, c, &s)
		}),
	}
	flags := cmd.Flags()
	flags.BoolVar(&s.force, "force", false, "switch a bucket that is not frozen, because the other server already has all of its data")
	flags.BoolVar(&s.applyRules, "apply-rules", true, "give the verified copy the bucket's default retention and lifecycle rules")
	flags.StringSliceVar(&s.accepted, "accept", nil, "switch despite these `KINDS` of difference, separated by commas: "+strings.Join(acceptableDifferences, ", "))
	return cmd
}

func (a *app) switchBucket(ctx context.Context, c *client.Client, s *bucketSwitch) error {
	for _, kind := range s.accepted {
		if !slices.Contains(acceptableDifferences, kind) {
			return withHint(fmt.Errorf("--accept %q is not a kind of difference", kind), "Use %s.", strings.Join(acceptableDifferences, ", "))
		}
	}
	seen := c.Seeing() // the switch fails if the record changes after it was read
	err := s.locate(ctx, seen)
	switch {
	case err != nil:
	case s.isPossible() && (s.location.Frozen || s.force):
		err = a.verifySwitch(ctx, c, seen, s)
	default: // the store rejects the call, or the bucket stays at its server
	}
	isUnverified := errors.Is(err, client.ErrNoCommonGateway)
	if err != nil && !isUnverified {
		return err
	}
	if isUnverified && !slices.Contains(s.accepted, unverified) {
		return withHint(fmt.Errorf("the bucket was not switched, because its copy cannot be verified: %w", client.ErrNoCommonGateway),
			"Add both servers to one gateway. To switch without a comparison, and without tags, locks and rules, add --accept %s.", unverified)
	}
	meta, failed := client.Change(ctx, seen, v1.PlaceBucket, v1.Placement{Backend: s.target, Force: s.force}, v1.BucketName.Is(s.bucket))
	failed = hintOn(iam.PreconditionFailed, failed, "The bucket was changed during the comparison. Repeat the command.")
	return a.done(meta, failed, "switched", s.bucket, "bucket %s: served from %s", s.bucket, s.target)
}

// verifySwitch returns an error unless clients lose nothing by the switch, except what the operator accepts.
func (a *app) verifySwitch(ctx context.Context, c, seen *client.Client, s *bucketSwitch) error {
	err := s.connect(ctx, c)
	if errors.Is(err, client.ErrNoCommonGateway) && s.isTargetUnserved() {
		return withHint(fmt.Errorf("the bucket was not switched, because no connected gateway has the S3 server %s", s.target),
			"Add the server to the more_backends of the gateways, and reload them. To cancel: doorward bucket unfreeze %s", s.bucket)
	}
	if err != nil {
		return err
	}
	if names := client.FindGatewaysWithout(&s.location, s.target); len(names) > 0 {
		return withHint(fmt.Errorf("the bucket was not switched, because these gateways serve it and do not have the S3 server %s: %s", s.target, strings.Join(names, ", ")),
			"Add the server to their more_backends, and reload them.")
	}
	if err := a.confirmFreeze(ctx, seen, s); err != nil {
		return err
	}
	return a.completeCopy(ctx, c, s)
}

// isTargetUnserved reports whether gateways are running, and none has the target. Sidecars do not report their server, so with
// --force, one of them is assumed to have it.
func (s *bucketSwitch) isTargetUnserved() bool {
	if s.force && len(s.location.Sidecars) > 0 {
		return false
	}
	running := slices.DeleteFunc(slices.Clone(s.location.Gateways), func(g v1.GatewayServers) bool { return g.Stopped })
	return len(running) > 0 && !slices.ContainsFunc(running, func(g v1.GatewayServers) bool { return slices.Contains(g.Backends, s.target) })
}

// confirmFreeze repeats the freeze, because the first one may have failed at a sidecar that still accepts writes.
func (a *app) confirmFreeze(ctx context.Context, seen *client.Client, s *bucketSwitch) error {
	if !s.location.Frozen || a.noWait {
		return nil
	}
	if _, err := a.freezeBucket(ctx, seen, s.bucket); err != nil {
		return err
	}
	source := s.location.Backend
	if err := s.locate(ctx, seen); err != nil { // for the precondition of the switch
		return err
	}
	if s.location.Backend != source {
		return errors.New("the bucket has just been switched by another command")
	}
	return nil
}
