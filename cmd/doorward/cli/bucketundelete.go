package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/cmd/doorward/undelete"
	"github.com/doorward/doorward/internal/lifecycle"
	"github.com/doorward/doorward/internal/printable"
)

func newBucketUndelete(a *app) *cobra.Command {
	var job undelete.Job
	var since, url string
	cmd := &cobra.Command{
		Use:   "undelete s3://BUCKET/PREFIX",
		Short: "Restore the objects of a versioned bucket that were deleted since a time",
		Long: `Restore the objects with a prefix that were deleted since a time, by removing their delete
markers. This needs no free quota, and never removes a version with content. An object that
was already deleted at that time stays deleted, and an overwritten object is not changed.

You need s3:ListBucketVersions and s3:DeleteObjectVersion. The command can be repeated after an
interruption. It fails if a key cannot be restored, and warns if a lifecycle rule expires a
restored key. It does not support versitygw.`,
		Example: `  doorward bucket undelete s3://photos/2026/ --since 2h --dry-run
  doorward bucket undelete s3://photos/2026/ --since 2026-12-31T14:00:00Z`,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) (err error) {
			var bucket string
			bucket, job.Prefix, _ = strings.Cut(strings.TrimPrefix(args[0], "s3://"), "/")
			if err := policy.CheckBucket(bucket); err != nil {
				return err
			}
			if a.account != "" {
				return withHint(errors.New("objects cannot be restored with --account; nothing was changed"), "Use the credentials of a user of that account.")
			}
			if job.Since, err = parseRequiredSince(since); err != nil {
				return err
			}
			if job.Bucket, err = c.S3Bucket(ctx, url, bucket); err != nil {
				return hintOnS3URL(err)
			}
			check := &undeleteCheck{client: c, bucket: bucket}
			job.CheckPermission = check.run
			err = a.undelete(ctx, &job)
			if doubt := check.doubt.Load(); doubt != nil {
				a.say("Warning: the restore may be denied, because s3:DeleteObjectVersion could not be checked: %s", *doubt)
			}
			return err
		}),
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the period: a duration ago such as 2h, a day or a `TIME` (required)")
	cmd.Flags().BoolVar(&job.DryRun, "dry-run", false, "count the objects and check your permission, but change nothing")
	s3URLFlag(cmd, &url)
	return cmd
}

// undeleteCheck has the store evaluate the permission for each key of a dry run.
type undeleteCheck struct {
	client    *client.Client
	bucket    string
	doubt     atomic.Pointer[string] // why a key has no result
	hasFailed atomic.Bool            // the store gets no further queries
}

func (u *undeleteCheck) run(ctx context.Context, key string) error {
	if u.hasFailed.Load() {
		return nil
	}
	q := v1.Inquiry{Action: "s3:DeleteObjectVersion", Resource: "arn:aws:s3:::" + u.bucket + "/" + key, Unknown: []string{v1.UnknownRequest}}
	switch x, _, err := client.Do(ctx, u.client, v1.ExplainCaller, q); {
	case err != nil:
		u.hasFailed.Store(true)
		u.doubt.Store(new(err.Error()))
	case x.Effect == "DENY":
		return errors.New("you lack the permission " + q.Action)
	case x.Effect != "ALLOW":
		u.doubt.Store(new("it depends on " + strings.Join(x.Missing, ", ")))
	}
	return nil
}

func parseRequiredSince(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, withHint(errors.New("--since is required"), "Specify when the deletions began, such as --since 2h.")
	}
	text, err := parsePastTime(text, time.Now(), 0)
	if err != nil {
		return time.Time{}, err
	}
	since, err := time.Parse(time.RFC3339, text)
	if err == nil && since.After(time.Now()) {
		err = fmt.Errorf("--since %s is in the future", text)
	}
	return since, err
}

// maxNamedFailures is the number of keys whose errors are shown.
const maxNamedFailures = 10

// undeleteReport is the result of `bucket undelete`.
type undeleteReport struct {
	undelete.Result
	Since    string   `json:"since"`
	DryRun   bool     `json:"dry_run"`
	Failures []string `json:"failures,omitempty"`
	Warnings []string `json:"warnings,omitempty"`

	rules lifecycle.Rules // that expire objects, and have no warning yet
}

func (r *undeleteReport) observe(key string, err error) {
	if err != nil {
		if len(r.Failures) < maxNamedFailures {
			r.Failures = append(r.Failures, printable.Line(key+": "+err.Error()))
		}
		return
	}
	r.rules = slices.DeleteFunc(r.rules, func(rule lifecycle.Rule) bool {
		if rule.Covers(key) {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the lifecycle rule %q for the prefix %q deletes restored objects, such as %q, again %s after their upload. "+
				"Change the rule to keep them.", rule.ID, rule.Prefix, key, counted(uint64(rule.Days), "day")))
		}
		return rule.Covers(key)
	})
}

func (a *app) undelete(ctx context.Context, job *undelete.Job) (err error) {
	report := &undeleteReport{Since: job.Since.Format(time.RFC3339), DryRun: job.DryRun}
	if report.rules, err = undelete.ReadExpirations(ctx, job.Bucket); err != nil {
		report.Warnings = append(report.Warnings, "a lifecycle rule may delete restored objects again, because the rules cannot be checked: "+err.Error())
	}
	bar := a.progress("deleted objects:", 0, count)
	job.Observe = func(key string, err error) {
		bar.add(1)
		report.observe(key, err)
	}
	report.Result, err = job.Run(ctx)
	bar.end()
	if errors.Is(err, undelete.ErrUndatedMarkers) {
		return withHint(err, "Restore the objects in the console, or copy their versions with an S3 client.")
	}
	if _, isRejected := client.AsRejection(err); isRejected && report.Result == (undelete.Result{}) {
		return err
	}
	if err == nil && report.Result == (undelete.Result{}) {
		report.Warnings = append(report.Warnings, "no object with this prefix has a delete marker. Only a bucket with versioning retains deleted objects.")
	}
	if err := a.printUndeleteReport(report); err != nil {
		return err
	}
	switch {
	case err != nil:
		return withHint(err, "To continue, repeat the command with --since %s.", report.Since)
	case report.Failed > 0:
		return fmt.Errorf("%s cannot be restored, such as:\n%s", counted(uint64(report.Failed), "object"), strings.Join(report.Failures, "\n"))
	}
	return nil
}

func (a *app) printUndeleteReport(r *undeleteReport) error {
	for _, warning := range r.Warnings {
		a.say("Warning: %s", warning)
	}
	restored := "Restored"
	if r.DryRun {
		restored = "Would be restored"
	}
	return a.record(r, field{"Since", r.Since}, field{restored, strconv.Itoa(r.Restored)},
		field{"Failed", strconv.Itoa(r.Failed)}, field{"Deleted earlier", strconv.Itoa(r.DeletedEarlier)})
}
