package activity

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// TestAnswersClaimNoMoreThanIsKnown compares searches, explanations and replays with its own record of what it did.
// DOORWARD_HISTORY_SEED selects another history.
func TestAnswersClaimNoMoreThanIsKnown(t *testing.T) {
	t.Parallel()
	seed, err := strconv.ParseUint(os.Getenv("DOORWARD_HISTORY_SEED"), 10, 64)
	if err != nil {
		seed = 1
	}
	h := newHistory(t, seed)
	for round := range 6 {
		for range 70 {
			switch by, dice := pick(h, h.credentials...), h.IntN(100); {
			case dice < 18:
				h.issue(pick(h, by, h.credentials[h.IntN(2)]))
			case dice < 26:
				h.callIAM(by)
			case dice < 29:
				h.disable(by)
			default:
				h.requestS3(by)
			}
		}
		h.rename()
		h.checkReplay(changes[2*round])
		h.checkReplay(changes[2*round+1])
		h.checkSearches()
		h.restart(round == 2)
	}
	h.checkSearches()
	h.expire()
	h.checkSearches()
	t.Log(h.counts)
	for _, kind := range []string{v1.AuthHeader, v1.AuthPresigned, v1.AuthLink, v1.GapCrashed, v1.GapReadsOff, v1.GapExpired, "disabled keys", "explanations",
		v1.VerdictUnaffected, "broken s3:GetObject", "broken sts:GetSessionToken", "broken iam:ListPolicies", "broken iam:ListRoles"} {
		if h.counts[kind] == 0 && err != nil {
			t.Errorf("the history has no case of %s", kind)
		}
	}
}

func deny(rest string) string { return `{"Effect":"Deny",` + rest + `}` }

// changes are the statements whose replay is checked, two in each round.
var changes = []string{
	deny(`"Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"s3:RequestObjectTag/class":"secret"}}`),
	deny(`"Action":"s3:*","Resource":"arn:aws:s3:::unused/*"`),
	deny(`"Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"aws:Referer":"https://example.com/"}}`),
	deny(`"Action":"s3:GetObject","Resource":"arn:aws:s3:::files/open/*"`),
	deny(`"Action":"s3:ListBucket","Resource":"*","Condition":{"StringLike":{"s3:prefix":"open/*"}}`),
	deny(`"Action":"s3:DeleteObject","Resource":"*","Condition":{"StringNotEquals":{"s3:authType":"REST-HEADER"}}`),
	deny(`"Action":"s3:*","Resource":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"127.0.0.0/8"}}`),
	deny(`"Action":"s3:PutObject","Resource":"*","Condition":{"Null":{"aws:TokenIssueTime":"false"}}`),
	deny(`"Action":"iam:ListPolicies","Resource":"*"`),
	deny(`"Action":"iam:ListRoles","Resource":"*"`),
	deny(`"Action":"sts:GetSessionToken","Resource":"*"`),
	deny(`"NotAction":"s3:*","Resource":"*"`),
}

// checkReplay replays a new policy for the first users, saves it, and repeats what they were allowed. Each denial needs a finding.
func (h *history) checkReplay(statement string) {
	for _, u := range h.users[:2] {
		replay := &client.Replay{}
		replaying := must(client.New(client.Config{Endpoint: h.api, Replay: replay, Credentials: client.Credentials{AccessKeyID: h.root.AccessKey, SecretAccessKey: h.root.Secret}}))
		must(replaying.PutInline(h.Context(), client.UserNamed(u.name), "change", document(statement)))
		report := replay.Report
		h.counts[report.Verdict]++
		if len(report.Gaps) > 0 {
			h.Fatalf("the replay has gaps: %q", report.Gaps)
		}
		must(h.admin.PutInline(h.Context(), client.UserNamed(u.name), "change", document(statement)))
		for _, key := range slices.Sorted(maps.Keys(h.operations)) {
			o := h.operations[key]
			if o.by.user != u || o.by.isDisabled || o.by.isRole || o.isAllowed() {
				continue
			}
			h.counts["broken "+o.action]++
			if !slices.ContainsFunc(report.Findings, func(f v1.ReplayFinding) bool { return f.Name == u.name && f.Action == o.action }) {
				h.Errorf("%s denies %s of %s, but the replay has the verdict %s: %+v", statement, key, u.name, report.Verdict, report.Findings)
			}
		}
		must(h.admin.DeleteInline(h.Context(), client.UserNamed(u.name), "change"))
	}
}

// checkExplanation verifies that the request that was just denied is explained as it was decided.
func (h *history) checkExplanation(by *credential) {
	r := must(client.Get(h.Context(), h.admin, v1.ListRefused, v1.Limit.Is(1))).Requests[0]
	if r.AccessKey != by.AccessKeyID || r.AllowedNow || r.Explain == nil {
		h.Fatalf("the denial of %s is listed as %+v", by.AccessKeyID, r)
	}
	want := "DENY"
	if len(r.Undetermined) > 0 && r.Policy == "" && r.Allow == nil { // the denial does not retain every condition key
		want = "NEED"
	}
	x, _, err := client.Do(h.Context(), h.admin, v1.Explain, *r.Explain)
	if err != nil || x.Effect != want || x.Explicit != (r.Reason == "explicit deny") {
		h.Fatalf("%+v is explained as %+v, %v", r, x.Explanation, err)
	}
	h.counts["explanations"]++
}

// searchLog returns all events of a search, and its first page.
func (h *history) searchLog(query ...v1.Value) (events []v1.AccessEvent, first v1.AccessLogPage) {
	gateway := must(h.admin.Gateway(h.Context(), "http://"+h.gateway))
	for marker := ""; ; {
		page := must(gateway.SearchAccessLog(h.Context(), append(query, v1.Marker.Is(marker), v1.MaxItems.Is(300))...))
		events = append(events, page.Events...)
		if marker == "" {
			first = page
		}
		if marker = page.Marker; marker == "" {
			return events, first
		}
	}
}

func (h *history) checkSearches() {
	wait.For(h, func() error { return h.compare(func(*loggedRequest) bool { return true }) }) // an event is recorded after its response
	check := func(matches func(*loggedRequest) bool, query ...v1.Value) {
		if err := h.compare(matches, query...); err != nil {
			h.Fatalf("%v: %v", query, err)
		}
	}
	for _, u := range h.users {
		check(func(r *loggedRequest) bool { return r.by.user == u }, v1.OfUser.Is(u.name))
	}
	for _, c := range append(slices.Clone(h.credentials[:2]), pick(h, h.credentials...), pick(h, h.credentials...), pick(h, h.credentials...)) {
		check(func(r *loggedRequest) bool { return r.by == c || slices.Contains(r.by.issuers, c.AccessKeyID) }, v1.OfAccessKey.Is(string(c.AccessKeyID)))
	}
	check(func(r *loggedRequest) bool { return r.kind == v1.EventRead }, v1.EventTypes.Is(v1.EventRead), v1.OfBucket.Is("files"))
}

// compare returns an error unless a search finds exactly the matching requests, except those in a gap that it names.
func (h *history) compare(matches func(*loggedRequest) bool, query ...v1.Value) error {
	events, page := h.searchLog(query...)
	found := map[int]bool{}
	for _, e := range events {
		n := must(strconv.Atoi(e.UserAgent))
		if r := h.requests[n]; found[n] || !matches(r) || e.Type != r.kind || e.Auth != r.auth || e.AccessKey != r.by.AccessKeyID {
			return fmt.Errorf("the event %+v is repeated, or does not match %+v of %+v", e, r, r.by.user)
		}
		found[n] = true
		h.counts[e.Auth]++
	}
	for n, r := range h.requests {
		covers := func(gap v1.AccessLogGap) bool {
			return gap.Reason == r.lostBy && !must(time.Parse(time.RFC3339, gap.From)).After(r.ended) && (gap.To == "" || !must(time.Parse(time.RFC3339, gap.To)).Before(r.began))
		}
		switch {
		case found[n] || !matches(r):
		case r.lostBy == v1.GapReadsOff && !page.Reads, slices.ContainsFunc(page.Gaps, covers):
			h.counts[r.lostBy]++
		default:
			return fmt.Errorf("request %d is missing: %+v of %s; the gaps are %+v", n, r, r.by.AccessKeyID, page.Gaps)
		}
	}
	return nil
}

// ownBucket is the log's bucket for a gateway that has no sidecar.
type ownBucket struct{ *accesslog.Bucket }

func (ownBucket) Owner(context.Context) (iam.AccountID, error) {
	return v1.AccessLogAccounts + "0", nil
}

// expire does what a gateway with a shorter retention does two days later.
func (h *history) expire() {
	bucket := ownBucket{&accesslog.Bucket{
		Name: v1.AccessLogBucket,
		NewRequest: func(ctx context.Context, method, bucket, key string, header http.Header, query string) *http.Request {
			r := must(http.NewRequestWithContext(ctx, method, h.backend+string(sigv4.AppendEscaped(nil, "/"+bucket+"/"+key, true))+"?"+query, nil))
			r.Header = header
			return r
		},
		Send: func(r *http.Request) (*http.Response, error) {
			if err := sigv4.Sign(r, sigv4.Credentials{AccessKeyID: "backend", Secret: "backend-secret"}, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
				return nil, err
			}
			return http.DefaultClient.Do(r)
		},
	}}
	later := func() time.Time { return time.Now().AddDate(0, 0, 2) }
	if err := accesslog.New(accesslog.Config{Bucket: bucket.Name, KeepDays: 1, Now: later}, bucket, slog.Default()).Expire(h.Context()); err != nil {
		h.Fatal(err)
	}
	for _, r := range h.requests {
		r.lostBy = v1.GapExpired
	}
}
