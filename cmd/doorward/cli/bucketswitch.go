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

// acceptableDifferences are the values of --accept.
var acceptableDifferences = []string{
	v1.DiffersMissing, v1.DiffersExtra, v1.DiffersContent, v1.DiffersMetadata,
	v1.DiffersVersioning, v1.DiffersObjectLock, v1.DiffersRetention, v1.DiffersEncryption, v1.DiffersOtherLifecycle,
}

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
rejects the switch, and the bucket stays frozen. Only if no gateway has both servers is the
bucket switched without verification. If gateways are connected, one must have the target; for
a target that only a sidecar serves, add --force.

The command copies no objects. The owner, the policy and the limits stay. The copy at the
previous server remains, but is no longer served. Old versions, tags and the locks of objects
are lost, and open multipart uploads must start again.`,
		Example: `  doorward bucket switch photos ceph --apply-rules
  doorward bucket switch photos ceph --accept encryption`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			s.bucket, s.target = parseBucketName(args[0]), args[1]
			return a.switchBucket(ctx, c, &s)
		}),
	}
	flags := cmd.Flags()
	flags.BoolVar(&s.force, "force", false, "switch a bucket that is not frozen, because the other server already has all of its data")
	flags.BoolVar(&s.applyRules, "apply-rules", false, "give the verified copy the bucket's default retention and lifecycle rules")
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
	meta, failed := client.Change(ctx, seen, v1.PlaceBucket, v1.Placement{Backend: s.target, Force: s.force}, v1.BucketName.Is(s.bucket))
	failed = hintOn(iam.PreconditionFailed, failed, "The bucket was changed during the comparison. Repeat the command.")
	if err := a.done(meta, failed, "switched", s.bucket, "bucket %s: served from %s", s.bucket, s.target); err != nil {
		return err
	}
	if isUnverified {
		a.say("Warning: the copy was not verified, because %s.", err)
		a.say("Versioning, Object Lock, encryption, rules, old versions and tags do not move by themselves, and the locks of objects are lost. At MinIO, an object such as item hides item/image from listings, and so from copies.")
	}
	return nil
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
	summary, err := a.compareBucket(ctx, c, &s.bucketMove, func(page *v1.Comparison) error {
		if !page.Frozen && !s.force {
			return errors.New("it was unfrozen during the comparison")
		}
		return nil
	})
	if err != nil {
		return withHint(fmt.Errorf("the bucket was not switched: %w", err), "Fix the cause and repeat the command, or cancel the move: doorward bucket unfreeze %s", s.bucket)
	}
	a.reportComparison(summary)
	accepted := slices.Clone(s.accepted)
	if summary.SourceMissing && s.force { // the record names the wrong server
		accepted = append(accepted, v1.DiffersExtra)
	}
	if s.applyRules && !summary.SourceMissing && len(summary.listRejected(append(accepted, v1.DiffersRetention)...)) == 0 {
		result, err := c.PrepareBucket(ctx, s.gateway, s.bucket, v1.NewPreparation{Backend: s.target, Rules: true})
		if err != nil {
			return err
		}
		a.reportPreparation(&result)
		accepted = append(accepted, result.Applied...)
	}
	return rejectDifferences(summary, summary.listRejected(accepted...))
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

func rejectDifferences(summary *comparisonSummary, kinds []string) error {
	if len(kinds) == 0 {
		return nil
	}
	remedy := "Give the copy the same settings; --apply-rules sets the default retention."
	if slices.ContainsFunc(kinds, func(kind string) bool { return differenceTitles[kind] != "" }) {
		remedy = "If " + summary.Source + " has the current objects, copy again: `" + catchUpCommand(&summary.Move) + "`."
	}
	for _, g := range summary.Differences {
		if g.Kind == v1.DiffersOtherLifecycle && slices.Contains(kinds, g.Kind) {
			remedy = "With the server's own key, delete " + g.Examples[0].Detail +
				". Delete the copy's other lifecycle rules too, so that --apply-rules copies the current ones. " + remedy
		}
	}
	return withHint(fmt.Errorf("the bucket was not switched: %w", errCopyDiffers),
		"%s To switch despite the differences, add --accept %s. To cancel: doorward bucket unfreeze %s", remedy, strings.Join(kinds, ","), summary.Bucket)
}
