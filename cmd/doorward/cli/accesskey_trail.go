package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
)

// maxTrailEvents is the maximum number of accesses of one key.
const maxTrailEvents = 200

// keyTrail is what a key and the credentials that it issued have done, as far as the caller can read the logs.
type keyTrail struct {
	Changes  []v1.AccountRecord `json:"changes"`  // null if the audit log could not be read
	Accesses *activityResult    `json:"accesses"` // null if the access log could not be read
	Missing  []string           `json:"missing"`  // what could not be read, and why
}

// readKeyTrail completes the store's review of a key with the accesses that a gateway finds.
func readKeyTrail(ctx context.Context, c *client.Client, gateway string, review *v1.KeyReview) keyTrail {
	t := keyTrail{Changes: review.Changes, Missing: review.Missing}
	if err := t.readAccesses(ctx, c, gateway, review.Since, review.Keys); err != nil {
		t.Missing = append(t.Missing, "The object accesses are unknown: "+err.Error())
	}
	return t
}

func (t *keyTrail) readAccesses(ctx context.Context, store *client.Client, url, since string, ids []iam.AccessKeyID) error {
	if len(ids) == 0 {
		return errors.New("there is no credential to search for")
	}
	gateway, err := store.Gateway(ctx, url)
	if err != nil {
		return err
	}
	result := &activityResult{Events: []v1.AccessEvent{}, Gaps: []v1.AccessLogGap{}, Notes: []string{}}
	for _, id := range ids {
		for marker, found := "", 0; ; {
			page, err := gateway.SearchAccessLog(ctx, v1.OfAccessKey.Is(string(id)), v1.SignedOnly.Is(true), v1.SinceTime.Is(since), v1.MaxItems.Is(maxTrailEvents), v1.Marker.Is(marker))
			if err != nil {
				return err
			}
			if marker == "" {
				result.query, result.Begins, result.Reads = page.Query, page.Begins, page.Reads
			}
			if marker == "" && id == ids[0] {
				result.Notes = append(result.Notes, page.Notes...)
			}
			for _, gap := range page.Gaps {
				if !slices.Contains(result.Gaps, gap) {
					result.Gaps = append(result.Gaps, gap)
				}
			}
			result.Events = append(result.Events, page.Events...)
			found, marker = found+len(page.Events), page.Marker
			if marker == "" {
				break
			} else if found >= maxTrailEvents {
				t.Missing = append(t.Missing, fmt.Sprintf("%s has older accesses: doorward activity --access-key %[1]s --since %s --limit 0", id, since))
				break
			}
		}
	}
	slices.SortStableFunc(result.Events, func(a, b v1.AccessEvent) int { return strings.Compare(toSecond(a.Time), toSecond(b.Time)) })
	t.Accesses = result
	return nil
}

func (a *app) printKeyTrail(t *keyTrail) error {
	if t.Changes != nil {
		changes := &table{header: []string{"TIME", "ACCESS KEY", "SOURCE", "CALL", "ABOUT", "REQUEST"}}
		for _, r := range t.Changes {
			changes.add(toSecond(r.Time), string(r.AccessKey), orDash(r.Source), r.Action, orDash(subjectOfCall(r.Parameters)), r.Request)
		}
		if err := a.printSection("Changes", changes, t.Missing); err != nil {
			return err
		}
	}
	if t.Accesses == nil {
		return nil
	}
	accesses := &table{header: []string{"TIME", "ACCESS KEY", "SOURCE", "TYPE", "OBJECT", "RESULT"}}
	for _, e := range t.Accesses.Events {
		accesses.add(toSecond(e.Time), string(e.AccessKey), accesslog.ClientAddress(&e), e.Type, orDash(strings.TrimSuffix(e.Bucket+"/"+e.Key, "/")), eventResult(&e))
	}
	return a.printSection("Object accesses since "+toSecond(t.Accesses.query.Since), accesses, t.Missing)
}

func (a *app) printSection(title string, t *table, missing []string) error {
	if len(t.rows) == 0 && len(missing) > 0 {
		return a.print("\n%s: nothing found, but the review is incomplete", title)
	}
	if len(t.rows) == 0 {
		return a.print("\n%s: none in the log", title)
	}
	return cmp.Or(a.print("\n%s:", title), a.list(nil, t))
}

func (a *app) reportTrailCoverage(t *keyTrail) {
	for _, text := range t.Missing {
		a.say("%s", text)
	}
	if t.Accesses != nil {
		a.reportCoverage(t.Accesses)
	}
}
