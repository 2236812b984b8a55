package cli

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// accessPeriod holds the flags with which the command access lists past access.
type accessPeriod struct{ at, since, until string }

func (p *accessPeriod) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&p.at, "at", "", "list who had access at this past `TIME`, or at any moment of a day")
	cmd.Flags().StringVar(&p.since, "since", "", "list who had access at any moment since a duration such as 30d, a day or a `TIME`")
	cmd.Flags().StringVar(&p.until, "until", "", "end of the period of --since: a duration, the last day or a `TIME` (default now)")
	cmd.MarkFlagsMutuallyExclusive("user", "at", "since")
	cmd.MarkFlagsMutuallyExclusive("user", "at", "until")
}

// isPeriodSet counts an empty value, so that a script with an unset variable does not get the present list.
func isPeriodSet(cmd *cobra.Command) bool {
	return slices.ContainsFunc([]string{"at", "since", "until"}, cmd.Flags().Changed)
}

func (a *app) listPastAccess(ctx context.Context, c *client.Client, resource string, p accessPeriod) error {
	if resource == "" || p.at == "" && p.since == "" {
		return withHint(errors.New("past access needs a resource, and --at or --since"), "For example: doorward access s3://photos --since 2026-12-01")
	}
	now := time.Now()
	since, errSince := parsePastTime(cmp.Or(p.at, p.since), now, 0)
	until, errUntil := parsePastTime(cmp.Or(p.at, p.until), now, day)
	if err := cmp.Or(errSince, errUntil); err != nil {
		return err
	}
	past, err := client.Get(ctx, c, v1.ListPastAccess, v1.Resource.Is(resource), v1.PastSince.Is(since), v1.UntilTime.Is(until))
	if err != nil {
		return err
	}
	t := &table{header: slices.Concat([]string{"KIND", "NAME", "FROM", "TO"}, accessHeader, []string{"DETAILS"})}
	for _, row := range past.Principals {
		t.add(pastAccessCells(&row)...)
	}
	for _, note := range past.Notes {
		if a.output == outputCSV {
			t.add(slices.Concat([]string{"note"}, make([]string, len(t.header)-2), []string{note})...)
		}
	}
	if err := a.list(past, t); err != nil || a.output != outputTable {
		return err
	}
	return a.text("\n" + strings.Join(past.Notes, "\n"))
}

func pastAccessCells(row *v1.PastAccessor) []string {
	cells, details := accessCells(withoutExpirations(row.Access)), ""
	switch {
	case row.Kind == v1.UnknownAccess:
		cells = slices.Repeat([]string{v1.UnknownAccess}, len(cells))
	case row.Through == v1.AllUsers:
		cells = slices.Repeat([]string{"as " + v1.AllUsers}, len(cells))
	case row.Through != "":
		cells = slices.Repeat([]string{"as group"}, len(cells))
		details = "member of " + row.Through
	case len(row.Trusted) > 0:
		details = "trusts " + strings.Join(row.Trusted, "; ")
	case row.User != "":
		details = strings.TrimSpace("of user " + row.User + " " + row.Resource)
	}
	return slices.Concat([]string{row.Kind, row.Name, toSecond(row.From), toSecond(row.To)}, cells, []string{details})
}

// withoutExpirations keeps a cell from calling a grant expired that was valid in the period of its row.
func withoutExpirations(access map[string]v1.Reach) map[string]v1.Reach {
	shown := maps.Clone(access)
	for kind, r := range access {
		if r.Expires != "" && slices.Equal(r.Conditions, []string{"aws:CurrentTime"}) && r.Reach == "conditional" {
			r.Reach = "temporary"
		}
		r.Expires = ""
		shown[kind] = r
	}
	return shown
}
