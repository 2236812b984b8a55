package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// resolvableDifferences are the kinds that a switch removes, unless they are permanent. Every other kind rejects a switch, also
// one that a newer gateway reports.
var resolvableDifferences = []string{v1.DiffersFolder, v1.DiffersTags, v1.DiffersLocks, v1.DiffersRetention, v1.DiffersLifecycle}

// copiedDifferences are the kinds that another copy removes.
var copiedDifferences = []string{v1.DiffersMissing, v1.DiffersExtra, v1.DiffersContent, v1.DiffersMetadata}

// differenceTitles describe the kinds of difference between objects.
var differenceTitles = map[string]string{
	v1.DiffersMissing:    "objects that the copy lacks",
	v1.DiffersExtra:      "objects that only the copy has",
	v1.DiffersContent:    "objects with other content",
	v1.DiffersMetadata:   "objects with other metadata",
	v1.DiffersHeaders:    "objects whose copy lacks a header that rclone drops",
	v1.DiffersTags:       "objects with other tags",
	v1.DiffersLocks:      "objects with weaker locks",
	v1.DiffersEncryption: "objects whose copy is not encrypted",
	v1.DiffersFolder:     "folder objects that the copy lacks, or has with other metadata",
}

// maxExamples is the number of differences that are retained of each kind.
const maxExamples = 5

// comparisonSummary is the result of a comparison, in constant memory.
type comparisonSummary struct {
	v1.Move
	SourceMissing bool              `json:"source_missing,omitempty"`
	Objects       int               `json:"objects"`
	SizeOnly      int               `json:"size_only"`
	Differences   []differenceGroup `json:"differences"`
	NotCompared   []string          `json:"not_compared"`
	Warnings      []string          `json:"warnings,omitempty"`
}

type differenceGroup struct {
	Kind      string          `json:"kind"`
	Count     int             `json:"count"`
	Permanent bool            `json:"permanent,omitempty"` // any of them
	Examples  []v1.Difference `json:"examples"`
}

func (s *comparisonSummary) add(page *v1.Comparison) {
	s.Move, s.SourceMissing = page.Move, page.SourceMissing
	s.Objects += page.Objects
	s.SizeOnly += page.SizeOnly
	s.NotCompared = append(s.NotCompared, page.NotCompared...)
	s.Warnings = slices.Compact(append(s.Warnings, page.Warnings...)) // each page can repeat the last warning
	s.addDifferences(page.Differences)
}

func (s *comparisonSummary) addDifferences(all []v1.Difference) {
	for _, d := range all {
		at := slices.IndexFunc(s.Differences, func(g differenceGroup) bool { return g.Kind == d.Kind })
		if at < 0 {
			at = len(s.Differences)
			s.Differences = append(s.Differences, differenceGroup{Kind: d.Kind})
		}
		g := &s.Differences[at]
		g.Count++
		g.Permanent = g.Permanent || d.Permanent
		if len(g.Examples) < maxExamples {
			g.Examples = append(g.Examples, d)
		} else if d.Permanent { // it is why the switch is rejected
			g.Examples[maxExamples-1] = d
		}
	}
}

// listRejected returns the kinds of difference that reject a switch, which would remove the resolved ones.
func (s *comparisonSummary) listRejected(resolved []string, accepted ...string) (kinds []string) {
	for _, g := range s.Differences {
		isResolved := slices.Contains(resolved, g.Kind) && !g.Permanent
		if !isResolved && !slices.Contains(accepted, g.Kind) {
			kinds = append(kinds, g.Kind)
		}
	}
	return kinds
}

// listNeeded returns the kinds that a switch needs accepted even after a complete copy.
func (s *comparisonSummary) listNeeded() []string {
	return s.listRejected(resolvableDifferences, copiedDifferences...)
}

// compareBucket runs a comparison with a progress line, and calls each with every page. protections are among tags and locks.
func (a *app) compareBucket(ctx context.Context, c *client.Client, m *bucketMove, protections []string, each func(*v1.Comparison) error) (*comparisonSummary, error) {
	var with []v1.Value
	for _, kind := range protections {
		with = append(with, v1.Flag{Name: kind}.Is(true))
	}
	summary := &comparisonSummary{Differences: []differenceGroup{}, NotCompared: []string{}}
	bar := a.progress("comparing", 0, func(n int64) string { return fmt.Sprint(n, " objects") })
	defer bar.end()
	bar.add(0)
	err := c.CompareBucket(ctx, m.gateway, m.bucket, m.target, func(page *v1.Comparison) error {
		summary.add(page)
		bar.add(page.Objects)
		return each(page)
	}, with...)
	return summary, err
}

func (a *app) reportComparison(s *comparisonSummary) {
	if s.SourceMissing {
		a.say("Warning: the S3 server %s does not have the bucket %s.", s.Source, s.Bucket)
	}
	a.say("Compared %d objects at %s with %s.", s.Objects, s.Source, s.Target)
	a.reportDifferences(s)
	if s.SizeOnly > 0 {
		a.say("Objects compared by size and time only, because they are encrypted, have several parts or were written as files: %d.", s.SizeOnly)
	}
	if len(s.NotCompared) > 0 {
		a.say("Not compared: %s.", strings.Join(s.NotCompared, ", "))
	}
	for _, warning := range s.Warnings {
		a.say("Warning: %s", warning)
	}
}

func (a *app) reportDifferences(s *comparisonSummary) {
	for _, g := range s.Differences {
		label := "Difference"
		if slices.Contains(resolvableDifferences, g.Kind) && !g.Permanent {
			label = "Not copied yet"
		}
		if g.Examples[0].Key == "" {
			a.say("%s (%s): %s", label, g.Kind, g.Examples[0].Detail)
			continue
		}
		a.say("%s (%s): %s: %d", label, g.Kind, differenceTitles[g.Kind], g.Count)
		for _, d := range g.Examples {
			a.say("  %s", strings.TrimSuffix(d.Key+": "+d.Detail, ": "))
		}
	}
}

// reportNeeded prints a line that doorward-move-buckets reads.
func (a *app) reportNeeded(s *comparisonSummary) {
	if kinds := s.listNeeded(); len(kinds) > 0 {
		a.say("The switch needs --accept %s", strings.Join(kinds, ","))
		if warning := warnOfSkippedFolders(kinds...); warning != "" {
			a.say("%s", strings.TrimSpace(warning))
		}
	}
}

// errCopyDiffers is a difference that would reject a switch.
var errCopyDiffers = errors.New("the copy differs from the bucket")

func newBucketCompare(a *app) *cobra.Command {
	var m bucketMove
	var keys bool
	cmd := &cobra.Command{
		Use:   "compare BUCKET BACKEND",
		Short: "Compare a bucket with its copy at another S3 server",
		Long: `Compare a bucket with its copy at another S3 server, as ` + "`doorward bucket switch`" + ` does. The bucket
need not be frozen. A gateway compares the keys, sizes, checksums and settings, and the metadata
of objects that may be newer than their copy. For a frozen bucket, it also compares tags and
locks. The command names the kinds that the switch will need accepted. The exit status is 4 if
the switch would be rejected for another kind than hidden and versions.

With --keys, the command prints the key of each object that differs, for rclone's option
--files-from-raw, and differences do not change the exit status.`,
		Example: "  doorward bucket compare photos ceph\n  " + catchUpCommand(&v1.Move{Bucket: "photos", Source: "main", Target: "ceph"}),
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if err := m.open(ctx, c, args); err != nil {
				return err
			}
			each := func(*v1.Comparison) error { return nil }
			var protections []string
			if keys {
				each = a.printDifferingKeys
			} else if m.location.Frozen {
				protections = []string{v1.DiffersTags, v1.DiffersLocks}
			}
			summary, err := a.compareBucket(ctx, c, &m, protections, each)
			if err != nil {
				return err
			}
			if a.output == outputJSON && !keys {
				err = a.json(summary)
			} else {
				a.reportComparison(summary)
			}
			a.reportNeeded(summary)
			if err == nil && !keys && len(summary.listRejected(resolvableDifferences, v1.DiffersHidden, v1.DiffersVersions)) > 0 {
				err = errCopyDiffers
			}
			return err
		}),
	}
	cmd.Flags().BoolVar(&keys, "keys", false, "print the keys of the objects to copy or delete, one per line")
	return cmd
}

func (a *app) printDifferingKeys(page *v1.Comparison) error {
	if page.SourceMissing {
		return fmt.Errorf("the S3 server %s does not have the bucket %s, so a sync would delete the only copy", page.Source, page.Bucket)
	}
	var lines strings.Builder
	for _, d := range page.Differences {
		if slices.Contains(copiedDifferences, d.Kind) {
			lines.WriteString(encodeForRclone(d.Key) + "\n")
		}
	}
	_, err := io.WriteString(a.Out, lines.String())
	return err
}

// encodeForRclone returns rclone's name for a key: a control character becomes its Unicode picture, and such a picture is quoted.
// So a key cannot span lines.
func encodeForRclone(key string) string {
	const firstPicture, deletePicture, quote = '\u2400', '\u2421', '\u201b'
	var name strings.Builder
	for _, r := range key {
		switch {
		case r < ' ':
			r += firstPicture
		case r == 0x7f:
			r = deletePicture
		case r >= firstPicture && r < firstPicture+' ', r == deletePicture:
			name.WriteRune(quote)
		}
		name.WriteRune(r)
	}
	return name.String()
}
