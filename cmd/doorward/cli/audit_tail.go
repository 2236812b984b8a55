package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func newAuditTail(a *app) *cobra.Command {
	var q client.AuditQuery
	var follow bool
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Show the newest calls, or those of a period",
		Long: `Show the newest calls that the store's nodes have handled, with caller, address, call and
outcome. With --since or --until, show every call of that period. Days are in UTC. With
--output json, each line is a record with its hash, as stored in the audit log files.

A caller without doorward:ReadAudit, such as a tenant's administrator, gets the calls that
concern its own account, without sequence numbers and hashes.`,
		Example: `  doorward audit tail --lines 50
  doorward audit tail --show changes --caller alice
  doorward audit tail --since 2026-12-01 --until 2026-12-31 --output csv > calls.csv
  doorward audit tail --follow --output json`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.auditTail(cmd.Context(), q, follow) },
	}
	cmd.Flags().IntVarP(&q.Limit, "lines", "n", 20, "show the newest `N` calls, at most 1000")
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep showing new calls")
	cmd.Flags().StringVar(&q.Show, "show", "", "show only one `KIND` of call: changes, or denied (also named refused)")
	cmd.Flags().StringVar(&q.Caller, "caller", "", "show only calls by this caller, a `NAME` or ARN")
	cmd.Flags().StringVar(&q.Search, "search", "", "only calls with `TEXT` in any part of their record")
	cmd.Flags().StringVar(&q.Since, "since", "", "start of the period: a duration such as 30d, a day or a `TIME`")
	cmd.Flags().StringVar(&q.Until, "until", "", "end of the period: a duration, the last day or a `TIME` (default now)")
	cmd.MarkFlagsMutuallyExclusive("lines", "since")
	cmd.MarkFlagsMutuallyExclusive("lines", "until")
	cmd.MarkFlagsMutuallyExclusive("follow", "until")
	cmd.RegisterFlagCompletionFunc("show", cobra.FixedCompletions([]string{"changes", "denied"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// followTime is how often a node is asked for new records.
const followTime = time.Second

// auditTail is one run of the command.
type auditTail struct {
	*app
	store         *client.Client
	query         client.AuditQuery
	most          int // number of calls
	wasIncomplete bool
}

func (a *app) auditTail(ctx context.Context, q client.AuditQuery, follow bool) (err error) {
	if q.Limit < 1 || q.Limit > 1000 {
		return withHint(fmt.Errorf("cannot show %d calls", q.Limit), "Set --lines to a number from 1 to 1000.")
	}
	if q.Show == "denied" {
		q.Show = "refused" // the API's name
	}
	now := time.Now()
	if q.Since, err = parsePastTime(q.Since, now, 0); err != nil {
		return err
	}
	if q.Until, err = parsePastTime(q.Until, now, day); err != nil {
		return err
	}
	t := &auditTail{app: a, query: q, most: q.Limit}
	if t.hasPeriod() {
		t.most = math.MaxInt
	}
	if t.store, err = a.client(); err != nil {
		return err
	}
	newest, err := t.store.Audit(ctx, t.pageAfter(0))
	if errors.Is(err, &client.Error{Code: iam.AccessDenied}) {
		if follow {
			return withHint(err, "--follow needs doorward:ReadAudit. Without --follow, the command shows the calls of your own account.")
		}
		return t.showAccount(ctx)
	} else if err != nil {
		return err
	}
	if err := t.showStore(ctx, newest); err != nil || !follow {
		return err
	}
	return t.follow(ctx, newest.Sequence)
}

func (t *auditTail) hasPeriod() bool { return t.query.Since != "" || t.query.Until != "" }

// pageAfter returns the query for the next page, once some calls were found.
func (t *auditTail) pageAfter(found int) client.AuditQuery {
	q := t.query
	q.Limit = min(t.most-found, v1.Limit.Max)
	return q
}

// showStore reads the store's log backward from its newest page, and prints it oldest first.
func (t *auditTail) showStore(ctx context.Context, page v1.AuditLog) (err error) {
	var entries []audit.Entry
	for {
		if err := t.checkPage(page.Begins, page.Incomplete); err != nil {
			return err
		}
		slices.Reverse(page.Entries)
		entries = append(entries, page.Entries...)
		if page.Next == 0 || len(entries) >= t.most {
			break
		}
		q := t.pageAfter(len(entries))
		q.Before = page.Next
		if page, err = t.store.Audit(ctx, q); err != nil {
			return err
		}
	}
	if err := t.printHead(page.Begins); err != nil {
		return err
	}
	slices.Reverse(entries)
	return t.printEntries(entries)
}

// showAccount is showStore for the log of the caller's account.
func (t *auditTail) showAccount(ctx context.Context) (err error) {
	var records []v1.AccountRecord
	var page v1.AccountAudit
	for {
		if page, err = t.store.AccountAudit(ctx, t.pageAfter(len(records)), page.Marker); err != nil {
			return err
		}
		if err := t.checkPage(page.Begins, page.Incomplete); err != nil {
			return err
		}
		records = append(records, page.Records...)
		if page.Marker == "" || len(records) >= t.most {
			break
		}
	}
	t.say("Only the calls that concern your own account are shown.")
	if err := t.printHead(page.Begins); err != nil {
		return err
	}
	for _, r := range slices.Backward(records) {
		if err := t.printCall("", &r, r); err != nil {
			return err
		}
	}
	return nil
}

func (t *auditTail) follow(ctx context.Context, shown uint64) error {
	q := t.query
	q.After, q.Limit = &shown, v1.Limit.Max
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(followTime):
		}
		page, err := t.store.Audit(ctx, q)
		if err != nil {
			return err
		}
		if err := t.checkPage(page.Begins, page.Incomplete); err != nil {
			return err
		}
		if err := t.printEntries(page.Entries); err != nil {
			return err
		}
		shown = max(shown, page.Next)
	}
}

// checkPage warns of a node that lacks the newest calls, and rejects a page that was not limited to the period.
func (t *auditTail) checkPage(begins string, isIncomplete bool) error {
	if isIncomplete && !t.wasIncomplete {
		t.say("Warning: the audit log of this node is incomplete, so the newest calls are missing. Use --endpoint with another node until this node has copied them.")
	}
	t.wasIncomplete = isIncomplete
	if t.hasPeriod() && begins == "" { // Until the floor is 21: such a node ignores the period.
		return withHint(errors.New("this node cannot search the audit log by time"), "Upgrade it, or use --endpoint with a node that is upgraded.")
	}
	return nil
}

// printHead reports a log that begins after the start of the period, and prints the header of a CSV file.
func (t *auditTail) printHead(begins string) error {
	first, _ := time.Parse(time.RFC3339, begins)        // zero without a period
	since, _ := time.Parse(time.RFC3339, t.query.Since) // zero without --since
	if first.After(since) {
		t.say("The audit log begins at %s, so it has no earlier calls.", toSecond(begins))
	}
	if t.output != outputCSV {
		return nil
	}
	return t.csv([]string{"SEQUENCE", "TIME", "CALLER", "CLIENT", "CALL", "ABOUT", "OUTCOME"})
}

func (t *auditTail) printEntries(entries []audit.Entry) error {
	for _, e := range entries {
		var r audit.Record
		if err := json.Unmarshal(e.Record, &r); err != nil {
			return fmt.Errorf("audit record: %w", err)
		}
		if err := t.printCall(fmt.Sprint(r.Sequence), new(v1.AccountRecordOf(&r)), e); err != nil {
			return err
		}
	}
	return nil
}

// printCall prints one call in a line. The sequence number is empty in an account's log.
func (t *auditTail) printCall(sequence string, r *v1.AccountRecord, asJSON any) error {
	about := subjectOfCall(r.Parameters)
	switch t.output {
	case outputJSON:
		return t.line(asJSON)
	case outputCSV:
		return t.csv([]string{sequence, r.Time, string(r.Caller), r.Source, r.Action, about, r.Outcome})
	}
	if about != "" {
		about = " " + word(about)
	}
	return t.print("%s  %s  %s from %s: %s%s  %s", orDash(sequence), r.Time, orDash(string(r.Caller)), orDash(r.Source), r.Action, about, r.Outcome)
}
