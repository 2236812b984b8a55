package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// fixedSummary returns the same traffic for every query.
type fixedSummary struct{ nodeapi.Traffic }

func (*fixedSummary) Record(iam.AccessSummary) {}

func (s *fixedSummary) Select(context.Context, iam.Day, func(*iam.AccessPrincipal) bool) nodeapi.Traffic {
	return s.Traffic
}

// TestUsesCountOnlyWhereTheyWere has a user who can read the folders art/x/, art/y/ and the bucket big, can upload to big, and has read in art/x/.
func TestUsesCountOnlyWhereTheyWere(t *testing.T) {
	t.Parallel()
	const placed, unknown = "art+x+ used, art+y+ elsewhere, big elsewhere, big never", "art+x+ used, art+y+ unknown, big unknown, big never"
	for name, row := range map[string]struct {
		change func(*nodeapi.Traffic)
		want   string
	}{
		"a complete summary": {func(*nodeapi.Traffic) {}, placed},
		"a listing": {func(s *nodeapi.Traffic) {
			r := &s.Principals[0].Rows[0]
			r.Action, r.Target, r.Path = "s3:ListBucket", iam.TargetListing, "x/"
		}, placed},
		"another account's gap": {func(s *nodeapi.Traffic) {
			s.Principals = append(s.Principals, iam.PrincipalAccess{Principal: iam.AccessPrincipal{Ref: iam.Ref{Account: "111111111111"}, Traits: iam.TraitAll}, Dropped: 1})
		}, placed},
		"the account's gap": {func(s *nodeapi.Traffic) {
			s.Principals = append(s.Principals, iam.PrincipalAccess{Principal: iam.AccessPrincipal{Ref: iam.Ref{Account: account}, Traits: iam.TraitAll}, Dropped: 1})
		}, unknown},
		"a gap of all accounts": {func(s *nodeapi.Traffic) {
			s.Principals = append(s.Principals, iam.PrincipalAccess{Principal: iam.AccessPrincipal{Traits: iam.TraitAll}, Dropped: 1})
		}, unknown},
		"dropped rows":           {func(s *nodeapi.Traffic) { s.Principals[0].Dropped = 1 }, unknown},
		"a silent node":          {func(s *nodeapi.Traffic) { s.SilentNodes = []string{"n"} }, unknown},
		"a disconnected sidecar": {func(s *nodeapi.Traffic) { s.DisconnectedSidecars = []string{"s"} }, unknown},
		"a crashed sidecar":      {func(s *nodeapi.Traffic) { s.Unreported = []iam.AccessReporter{{Limit: 1 << 60}} }, unknown},
		"a late start":           {func(s *nodeapi.Traffic) { s.Since = 1 << 60 }, unknown},
		"a use after the newest row": {func(s *nodeapi.Traffic) { s.Principals[0].Rows[0].Last-- },
			"art+x+ unknown, art+y+ unknown, big unknown, big never"},
	} {
		t.Run(name, func(t *testing.T) {
			uses, summary := &lately{since: 1}, &fixedSummary{}
			w := newWorldAs(t, call.Config{Activity: uses, AccessSummary: summary})
			w.user("ida")
			for _, grant := range []string{`"art","prefix":"x/"`, `"art","prefix":"y/"`, `"big"`} {
				w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"ida","access":["read"],"bucket":`+grant+`}`)
			}
			w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"ida","access":["write"],"bucket":"big"}`)
			today := iam.At(w.now()).Day()
			summary.Principals = []iam.PrincipalAccess{{
				Principal: iam.AccessPrincipal{ID: w.idOf("ida")},
				Rows:      []iam.AccessRow{{Action: "s3:GetObject", Target: iam.TargetObject, Bucket: "art", Path: "x/1", Last: today}},
			}}
			row.change(&summary.Traffic)
			action := summary.Principals[0].Rows[0].Action
			uses.uses = map[string]map[string]iam.Day{"ida": {action: today}}

			if got := describeReview(t, w); got != row.want {
				t.Errorf("the review has %s, want %s", got, row.want)
			}
			for days, want := range map[int]bool{90: row.want == placed, 91: false} {
				var unused v1.Unused
				decodeInto(t, w.json(w.root, "GET", fmt.Sprint("/v1/unused-access?policy=grant-read@big&days=", days), ""), &unused)
				if got := strings.Contains(fmt.Sprint(unused.Policies[0].Actions), "{"+action+" "); got != want {
					t.Errorf("for %d days, %s on big is unused: %v", days, action, got)
				}
			}
		})
	}
}

func decodeInto(t *testing.T, a answer, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(a.body), into); err != nil || a.status != 200 {
		t.Fatal(err, a.body)
	}
}

func describeReview(t *testing.T, w *world) string {
	var review v1.Review
	decodeInto(t, w.json(w.root, "GET", "/v1/access-review", ""), &review)
	var rows []string
	for _, held := range review.Access {
		use := "used"
		switch {
		case held.BucketUnknown:
			use = "unknown"
		case held.UsedElsewhere:
			use = "elsewhere"
		case held.LastUsed == "":
			use = "never"
		}
		_, place, _ := strings.Cut(held.What, "@")
		rows = append(rows, place+" "+use)
	}
	return strings.Join(rows, ", ")
}
