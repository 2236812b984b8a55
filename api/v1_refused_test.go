package api

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// refusing are sidecars that have refused something.
type refusing struct {
	nodeapi.NoSidecars
	all nodeapi.Refusals
}

func (r *refusing) Refusals(_ context.Context, _ iam.AccountID, most int) nodeapi.Refusals {
	newest := r.all
	newest.Requests = newest.Requests[:min(most, len(newest.Requests))]
	return newest
}

func refusalTo(principal, resource string, change func(*iam.RefusedRequest)) nodeapi.Refusal {
	r := iam.RefusedRequest{
		Number: 1, Time: 1000, Account: iam.FirstAccount, Principal: iam.ARN(principal), AccessKey: "AKIA1", Action: "s3:GetObject", Resource: resource,
		Client: "192.0.2.1", Code: iam.AccessDenied, Reason: "no identity policy allows", NoAllow: true, IsCounted: true,
	}
	if change != nil {
		change(&r)
	}
	return nodeapi.Refusal{Sidecar: "s3-1", RefusedRequest: r}
}

func TestRefusedRequests(t *testing.T) {
	t.Parallel()
	const alice = "arn:aws:iam::000000000000:user/team/alice"
	follows := &refusing{all: nodeapi.Refusals{SilentNodes: []string{"node-3"}, Silent: []string{"s3-7"}, Requests: []nodeapi.Refusal{
		refusalTo(alice, "arn:aws:s3:::photos/a*\xff", nil),
		refusalTo("arn:aws:sts::000000000000:assumed-role/backup/x", "arn:aws:s3:::photos/b", func(r *iam.RefusedRequest) {
			r.Number = 2
			r.Parent, r.NoAllow, r.Reason = "arn:aws:iam::000000000000:role/backup", false, "explicit deny"
		}),
		refusalTo("", "GET /photos/c", func(r *iam.RefusedRequest) { r.Account, r.Action, r.NoAllow = "", "", false }),
		refusalTo("arn:aws:iam::111111111111:user/alice", "arn:aws:s3:::theirs/d", func(r *iam.RefusedRequest) { r.Account = "111111111111" }),
	}}}
	w := newWorldAs(t, call.Config{Sidecars: follows})
	ask := func(query string) (answer struct {
		Refused  []v1.RefusedRequest
		Nodes    []string `json:"silent_nodes"`
		Sidecars []string `json:"silent_sidecars"`
	}) {
		t.Helper()
		a := w.json(w.root, "GET", "/v1/refused-requests"+query, "")
		if err := json.Unmarshal([]byte(a.body), &answer); err != nil || a.status != 200 {
			t.Fatalf("%d %s: %v", a.status, a.body, err)
		}
		return answer
	}
	all := ask("")
	if len(all.Refused) != 3 || fmt.Sprint(all.Nodes, all.Sidecars) != "[node-3] [s3-7]" {
		t.Fatalf("%+v", all)
	}
	first := all.Refused[0]
	if q := first.Explain; q.User != "alice" || q.Resource != "arn:aws:s3:::photos/a*\uFFFD" || q.Context["aws:SourceIp"][0] != "192.0.2.1" {
		t.Errorf("to explain: %+v", q)
	}
	var allow struct {
		Statement []struct{ Action, Resource string }
	}
	if err := json.Unmarshal(first.Allow, &allow); err != nil {
		t.Fatal(err)
	}
	if s := allow.Statement[0]; s.Resource != "arn:aws:s3:::photos/a${*}\uFFFD" || s.Action != "s3:GetObject" {
		t.Errorf("to allow: %+v", s)
	}
	if second := all.Refused[1]; second.Explain.Role != "backup" || second.Allow != nil {
		t.Errorf("of a role, denied: %+v", second)
	}
	if third := all.Refused[2]; third.Explain != nil || third.Allow != nil || third.Resource != "GET /photos/c" {
		t.Errorf("of nobody: %+v", third)
	}
	if again := ask("").Refused[0].ID; first.ID == all.Refused[1].ID || first.ID != again {
		t.Errorf("ids %s, later %s, and of another refusal %s", first.ID, again, all.Refused[1].ID)
	}
	for query, want := range map[string]int{"?limit=1": 1, "?user=alice": 1, "?user=al": 0, "?bucket=photos": 3, "?bucket=s3://photos": 3, "?bucket=phot": 0} {
		if got := len(ask(query).Refused); got != want {
			t.Errorf("%s: %d refusals, want %d", query, got, want)
		}
	}
	if a := w.json(w.root, "GET", "/v1/refused-requests?limit=1001", ""); a.status != 400 || !strings.Contains(a.body, "1000") {
		t.Errorf("a limit of 1001: %d %s", a.status, a.body)
	}
}

// TestTheListOfRefusedRequestsSaysSinceWhenItIsComplete for the account's own users, whatever others are refused.
func TestTheListOfRefusedRequestsSaysSinceWhenItIsComplete(t *testing.T) {
	t.Parallel()
	const alice, stranger = "arn:aws:iam::000000000000:user/alice", "arn:aws:iam::111111111111:user/eve"
	own := func(at iam.Time) nodeapi.Refusal {
		return refusalTo(alice, "arn:aws:s3:::photos/a", func(r *iam.RefusedRequest) { r.Time = at })
	}
	other := refusalTo(stranger, "arn:aws:s3:::photos/a", func(r *iam.RefusedRequest) { r.Time, r.Account = 8000, "111111111111" })
	follows := new(refusing)
	w := newWorldAs(t, call.Config{Sidecars: follows})
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"000000000000"}`) // so that the account reads what others are refused there
	for _, x := range []struct {
		name, query, want string
		all               nodeapi.Refusals
	}{
		{"all is listed", "", "1970-01-01T00:00:05.000Z", nodeapi.Refusals{Since: 5000, Requests: []nodeapi.Refusal{other, own(7000)}}},
		{"an own request is cut off", "?limit=1", "1970-01-01T00:00:06.000Z", nodeapi.Refusals{Since: 5000, Requests: []nodeapi.Refusal{own(7000), own(6000), own(5500)}}},
		{"those of others are cut off", "?limit=1", "1970-01-01T00:00:05.000Z", nodeapi.Refusals{Since: 5000, Requests: []nodeapi.Refusal{own(9000), other, other}}},
		{"a sidecar is silent", "", "", nodeapi.Refusals{Since: 5000, Silent: []string{"s3-7"}}},
		{"a node is silent", "", "", nodeapi.Refusals{Since: 5000, SilentNodes: []string{"node-3"}}},
		{"a sidecar of an older build", "", "", nodeapi.Refusals{Since: math.MaxInt64}},
		{"no sidecar", "", "", nodeapi.Refusals{}},
	} {
		follows.all = x.all
		if got, _ := w.mustJSON(w.root, "GET", "/v1/refused-requests"+x.query, "")["complete_since"].(string); got != x.want {
			t.Errorf("%s: complete since %q, want %q", x.name, got, x.want)
		}
	}
}
