package inspect

import (
	"context"
	"errors"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// The limits of one list of past access, for which all others wait.
const (
	maxPastEvaluations = 3_000_000 // of a principal
	maxPastDuration    = 3 * time.Minute
)

var errTooManyChanges = iam.Errorf(iam.LimitExceeded, "The period has too many changes for one call. Choose a shorter period, or a folder to which fewer principals had access.")

const (
	limitsNote = "No list has members at an identity provider who had not signed in, sessions that outlasted a trust policy, principals who " +
		"could change policies, gateways that were up to max_staleness behind, or the S3 server's own key and files."
	earlierLevelNote = "The period begins under an earlier cluster version, whose release may have decided otherwise."
)

// ListPastAccess lists the principals that had access to a resource at any moment of a period. It fails unless the history is complete
// from the start of the period on.
func ListPastAccess(c *call.Call) (*v1.PastAccess, error) {
	p, err := parsePeriod(c)
	if err != nil {
		return nil, err
	}
	present, err := newAudience(c, c.Form["resource"])
	if err != nil {
		return nil, err
	}
	if err := checkPastDenies(c, present.bucket); err != nil {
		return nil, err
	}
	inner, err := pinHistory(c)
	if err != nil {
		return nil, err
	}
	var stop context.CancelFunc
	inner.Context, stop = context.WithTimeout(c.HTTP.Context(), maxPastDuration)
	defer stop()
	w := newPastWalk(*inner, present, p)
	if err := rewindTo(inner, p.since, w.undo); err != nil {
		return nil, explainTimeout(inner, err)
	}
	if err := w.finish(); err != nil {
		return nil, explainTimeout(inner, err)
	}
	if err := addHistoryGaps(inner, w); err != nil {
		return nil, err
	}
	answer := &v1.PastAccess{Resource: present.resource, Since: formatPrecise(p.since), Until: formatPrecise(p.until), Notes: []string{limitsNote}}
	if w.View.Level() < max(wire.FeatureLevel, inner.View.Level()) {
		answer.Notes = append(answer.Notes, earlierLevelNote)
	}
	defer c.RenewTimeout()()
	rows := w.rows // the copy frees the private view
	answer.Principals = rows.describe(c, present.bucket)
	return answer, nil
}

// checkPastDenies applies the Denies of the present. No row is hidden, because the caller can read the account's whole history.
func checkPastDenies(c *call.Call, bucket string) error {
	for _, arn := range policy.ListDeniableARNs(v1.GetBucket.Permission, "", bucket) {
		if err := c.CheckNoDeny(v1.ListPastAccess.Permission, iam.ARN(arn)); err != nil {
			return err
		}
	}
	return c.CheckNoDeny(v1.ListAccess.Permission, "*")
}

// pinHistory returns a copy of the call whose view has every change up to now, and is in the node's history.
func pinHistory(c *call.Call) (_ *call.Call, err error) {
	if c.Node.History == nil {
		return nil, iam.Errorf(form.NotFound, "This node has no change history.")
	}
	inner := *c
	if inner.View, err = c.Node.Store.Consistent(c.Context); err != nil {
		return nil, call.Unavailable(err)
	}
	if inner.View.Level() < iam.WholeHistoryLevel { // Until the floor is 21: the history omits changes.
		return nil, iam.Errorf(iam.InvalidInput, "The history records past access from cluster version %d on. Upgrade all nodes, gateways and sidecars; no earlier time can be answered.", iam.WholeHistoryLevel)
	}
	return &inner, inner.WaitForHistory()
}

func explainTimeout(c *call.Call, err error) error {
	if errors.Is(c.Context.Err(), context.DeadlineExceeded) {
		return errTooManyChanges
	}
	if left := c.Abandoned(); left != nil {
		return left
	}
	return err
}

// period is the time from since to until. It includes until only if it has no length, or ends now.
type period struct {
	since, until iam.Time
	last         iam.Time // the last instant that it includes
}

func parsePeriod(c *call.Call) (p period, err error) {
	if p.since, err = parseDayOrTime(c.Form[v1.PastSince.Name], 0); err != nil {
		return p, err
	}
	p.until = c.Now
	if text := c.Form[v1.UntilTime.Name]; text != "" {
		if p.until, err = parseDayOrTime(text, 24*time.Hour); err != nil {
			return p, err
		}
	}
	switch {
	case p.since > c.Now:
		return p, iam.Errorf(iam.InvalidInput, "The period begins in the future. It is now %s.", c.Now.ISO())
	case p.since > p.until:
		return p, iam.Errorf(iam.InvalidInput, "The period ends before it begins.")
	case p.since == p.until:
		p.last = p.since
	default:
		p.last = min(p.until-1, c.Now)
	}
	if p.until >= c.Now {
		p.until, p.last = c.Now, c.Now
	}
	return p, nil
}

// parseDayOrTime reads a time in RFC 3339, or a day, which means its start in UTC plus intoDay.
func parseDayOrTime(text string, intoDay time.Duration) (iam.Time, error) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return iam.At(day.Add(intoDay)), nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, iam.Errorf(iam.InvalidInput, "%q is neither a day, such as 2026-12-31, nor a time, such as 2026-12-31T14:00:00Z.", text)
	}
	return iam.At(at), nil
}

func formatPrecise(t iam.Time) string { return t.Go().Format(time.RFC3339Nano) }
