package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// objectDifferences are the kinds that a switch removes object by object, in this order.
var objectDifferences = []string{v1.DiffersFolder, v1.DiffersTags, v1.DiffersLocks}

// listResolved returns the kinds of difference that the switch removes by changing the copy. After a restore, the source is the stale
// copy, so a switch that is forced or accepts other objects changes nothing.
func (s *bucketSwitch) listResolved() []string {
	isAccepted := func(kind string) bool { return slices.Contains(s.accepted, kind) }
	switch {
	case s.force || slices.ContainsFunc([]string{v1.DiffersMissing, v1.DiffersExtra, v1.DiffersContent}, isAccepted):
		return nil
	case !s.applyRules:
		return objectDifferences
	}
	return resolvableDifferences
}

// completeCopy compares the copy, and gives it what copying tools drop. It returns an error if a difference remains that is not accepted.
func (a *app) completeCopy(ctx context.Context, c *client.Client, s *bucketSwitch) error {
	copied := slices.DeleteFunc(slices.Clone(objectDifferences), func(kind string) bool { return slices.Contains(s.accepted, kind) })
	protections := slices.DeleteFunc(slices.Clone(copied), func(kind string) bool { return kind == v1.DiffersFolder })
	unprotected := map[string][]string{} // keys by kind
	summary, err := a.compareBucket(ctx, c, &s.bucketMove, protections, func(page *v1.Comparison) error {
		if !page.Frozen && !s.force {
			return errors.New("it was unfrozen during the comparison")
		}
		for _, d := range page.Differences {
			if slices.Contains(copied, d.Kind) {
				unprotected[d.Kind] = append(unprotected[d.Kind], d.Key)
			}
		}
		return nil
	})
	if err != nil {
		return s.describeFailure(err)
	}
	if slices.Contains(s.accepted, v1.DiffersHidden) { // its long text is the same for every bucket
		summary.Differences = slices.DeleteFunc(summary.Differences, func(g differenceGroup) bool { return g.Kind == v1.DiffersHidden })
	}
	a.reportComparison(summary)
	resolved, accepted := s.listResolved(), s.accepted
	if summary.SourceMissing && s.force { // the record names the wrong server
		accepted = append(slices.Clip(accepted), v1.DiffersExtra)
	}
	if err := rejectDifferences(summary, summary.listRejected(resolved, accepted...)); err != nil || resolved == nil || summary.SourceMissing {
		return err
	}
	// The rules come last: lifecycle rules select objects by their tags, and a default retention can forbid an object's own, shorter one.
	for _, kind := range copied {
		keys := slices.Concat(unprotected[kind], unprotected[v1.DiffersFolder]) // a new folder object has no tags and locks
		slices.Sort(keys)
		if err := a.copyProtection(ctx, c, s, kind, slices.Compact(keys)); err != nil {
			return err
		}
	}
	if !s.applyRules {
		return nil
	}
	result, err := c.PrepareBucket(ctx, s.gateway, s.bucket, v1.NewPreparation{Backend: s.target, Rules: true})
	if err != nil {
		return s.describeFailure(err)
	}
	a.reportPreparation(&result)
	return rejectDifferences(summary, summary.listRejected(copied, append(result.Applied, accepted...)...))
}

// copyProtection copies folder objects, or the tags or locks of objects. It stops at the first call that fails for an object.
func (a *app) copyProtection(ctx context.Context, c *client.Client, s *bucketSwitch, kind string, keys []string) error {
	missing, done := "its "+kind, "the "+kind+" of objects"
	if kind == v1.DiffersFolder {
		missing, done = "a copy", "folder objects"
	}
	for some := range slices.Chunk(keys, v1.MaxProtectedKeys) {
		result, err := c.PrepareBucket(ctx, s.gateway, s.bucket, v1.NewPreparation{Backend: s.target, Protection: kind, Keys: some})
		if err != nil {
			return s.describeFailure(err)
		}
		if len(result.Failed) > 0 {
			first := result.Failed[0]
			return withHint(fmt.Errorf("the bucket was not switched, because %s did not get %s (%s): %w", first.Key, missing, first.Detail, errCopyDiffers),
				"To switch without them, add --accept %s.%s To cancel: doorward bucket unfreeze %s", kind, warnOfSkippedFolders(kind), s.bucket)
		}
	}
	if len(keys) > 0 {
		a.say("Copied and verified %s: %d.", done, len(keys))
	}
	return nil
}

func (s *bucketSwitch) describeFailure(err error) error {
	return withHint(fmt.Errorf("the bucket was not switched: %w", err), "Fix the cause and repeat the command, or cancel the move: doorward bucket unfreeze %s", s.bucket)
}

func rejectDifferences(summary *comparisonSummary, kinds []string) error {
	if len(kinds) == 0 {
		return nil
	}
	var remedies string
	if slices.ContainsFunc(kinds, func(kind string) bool { return slices.Contains(copiedDifferences, kind) }) {
		remedies = "If " + summary.Source + " has the current objects, copy again: `" + catchUpCommand(&summary.Move) + "`. "
	}
	for _, g := range summary.Differences {
		if g.Kind == v1.DiffersOtherLifecycle && slices.Contains(kinds, g.Kind) {
			remedies += "With the server's own key, delete " + g.Examples[0].Detail +
				". Delete the copy's other lifecycle rules too, so that the switch copies the current ones. "
		}
	}
	return withHint(fmt.Errorf("the bucket was not switched: %w", errCopyDiffers),
		"%sTo switch despite the differences, add --accept %s.%s To cancel: doorward bucket unfreeze %s",
		remedies, strings.Join(kinds, ","), warnOfSkippedFolders(kinds...), summary.Bucket)
}

// warnOfSkippedFolders returns a sentence for the advice to accept some kinds of differences, or "".
func warnOfSkippedFolders(kinds ...string) string {
	if !slices.Contains(kinds, v1.DiffersFolder) {
		return ""
	}
	return " That skips all folder objects, even locked ones."
}
