package revocationtest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

// faultyStore lets a test interrupt the API after a commit.
type faultyStore struct {
	nodeapi.Store
	site *site
}

var errCrashed = errors.New("the node has crashed")

func (f faultyStore) Propose(ctx context.Context, e iam.Envelope) (iam.Result, error) {
	return f.commit(func() (iam.Result, error) { return f.Store.Propose(ctx, e) })
}

func (f faultyStore) ProposeIn(ctx context.Context, term uint64, e iam.Envelope) (iam.Result, error) {
	return f.commit(func() (iam.Result, error) { return f.Store.ProposeIn(ctx, term, e) })
}

func (f faultyStore) commit(propose func() (iam.Result, error)) (iam.Result, error) {
	if f.site.isCrashed {
		return iam.Result{}, errCrashed
	}
	result, err := propose()
	if err == nil && f.site.afterCommit != nil {
		f.site.afterCommit()
	}
	if f.site.isCrashed {
		return iam.Result{}, errCrashed
	}
	return result, err
}

// promptSidecar confirms each index at once, and has applied nothing after that index.
type promptSidecar struct {
	nodeapi.NoSidecars
	site *site
}

func (p promptSidecar) Fence(_ context.Context, index iam.Index, _ time.Duration) nodeapi.Sidecars {
	p.site.fenced = index
	return nodeapi.Sidecars{Sidecars: []nodeapi.Sidecar{{Name: "prompt", Index: index, Serves: true}}}
}

// A fault interrupts a request after one of its commits, and returns the last response.
type fault func(x *interruption, send func(token string) response) response

var faults = map[string]fault{
	"a crash and a repeat": func(x *interruption, send func(string) response) response { x.crash(send, ""); return send("") },
	"a crash and a retry":  func(x *interruption, send func(string) response) response { x.crash(send, x.name); return send(x.name) },
	"a crash alone":        (*interruption).crashAlone,
	"a concurrent repeat":  (*interruption).repeatMeanwhile,
}

// interruption plays a row whose last request has a fault.
type interruption struct {
	*person
	kind    string
	row     *row
	after   int           // the number of the commit after which the fault happens
	commits int           // of the last request
	views   []*state.View // after each commit
	strike  func()
}

func (x *interruption) crash(send func(string) response, token string) {
	x.strike = func() { x.isCrashed = true }
	send(token)
	x.isCrashed = false
}

// crashAlone leaves the rest to the leader. A call that revokes sessions before their source has to be repeated.
func (x *interruption) crashAlone(send func(string) response) response {
	x.crash(send, "")
	if strings.Contains(x.row.call, "session") || strings.Contains(x.row.call, "quarantine") {
		return send("")
	}
	return response{}
}

// repeatMeanwhile sends the repeat to a second API, because a node runs the imports and undos of an account one at a time.
func (x *interruption) repeatMeanwhile(send func(string) response) response {
	x.strike = func() {
		defer func(first *api.Server) { x.api = first }(x.api)
		var err error
		x.api, err = api.New(x.config)
		x.check(err)
		x.checkConfirmation(send(""))
	}
	return send("")
}

// deletesHolder matches the rows that only the leader finishes for an SSO user, because a repeat finds no record.
var deletesHolder = regexp.MustCompile(`^the (user|role) is deleted$`)

// checkConfirmation fails the test if a response counts the sidecar, and the sidecar's state has a session that the row ends. After a
// response that confirms nothing, it lets the leader finish.
func (x *interruption) checkConfirmation(r response) {
	isConfirmed := strings.HasPrefix(r.header.Get("X-Doorward-Applied"), "1/1")
	if r.status == http.StatusOK && !isConfirmed {
		x.t.Errorf("the response has no confirmation: %s", r.body)
	}
	if !isConfirmed || r.status == http.StatusNotFound && x.kind == "SSO" && deletesHolder.MatchString(x.row.name) {
		x.check(x.api.Settle(x.t.Context()))
		return
	}
	if index := r.header.Get("X-Doorward-Index"); index != "" && index != fmt.Sprint(x.fenced) && index != "2" {
		x.t.Errorf("the response has the index %s, and the call has waited for %d", index, x.fenced)
	}
	confirmed := x.views[0]
	for _, v := range x.views {
		if v.Index() <= x.fenced {
			confirmed = v
		}
	}
	for path := range strings.FieldsSeq(x.row.dead) {
		session := x.has[path]
		if who, ok := authz.Resolve(confirmed, iam.AccessKeyID(session.id)); ok && session.token != "" && who.Refused(iam.At(x.now())) == authz.NoFault {
			x.t.Errorf("status %d confirms a sidecar that allows %s", r.status, path)
		}
	}
}

// play returns the number of the row's requests. It passes the request with the given number to f.
func (x *interruption) play(request int, f fault) (requests int) {
	x.begin(x.kind, x.row)
	defer func() { x.intercept, x.afterCommit = nil, nil }()
	x.afterCommit = func() {
		x.views = append(x.views, x.node.View())
		x.commits++
		if x.commits == x.after && x.strike != nil {
			x.strike()
		}
	}
	x.intercept = func(send func(string) response) response {
		requests++
		x.commits, x.views = 0, []*state.View{x.node.View()}
		if requests != request {
			return send("")
		}
		r := f(x, send)
		x.strike = nil
		if strings.Contains(r.body, `"outcome":"unconfirmed"`) { // the user of a revoked session is unknown, so its keys count as those of others
			r = x.v1(x.admin, "POST /v1/access-keys/"+x.has["src"].id+"/quarantine", `{"other_users":true}`)
		}
		x.checkConfirmation(r)
		return response{status: http.StatusOK, body: "{}"}
	}
	x.row.end(x.person)
	return requests
}

// ofKeys selects the rows that run in CI. The suite chaos runs all.
var ofKeys = regexp.MustCompile(`^(the key is (disabled|deleted)|a new secret is undone|a renamed user gets.*|an import sets.*)$`)

func TestAConfirmedRevocationIsComplete(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newSite(t)
	isLong := tier.IsSelected(t, tier.Chaos)
	provider := s.startProvider()
	for _, r := range rows {
		if r.isLeftToLeader() || strings.HasSuffix(r.name, "enabled") {
			continue
		}
		for kind := range strings.FieldsSeq(r.kinds) {
			if kind == "LDAP" || !isLong && (kind != "local" || !ofKeys.MatchString(r.name)) {
				continue
			}
			prepare := func(after int) *interruption {
				p := &person{tenant: s.newTenant(""), provider: provider, has: map[string]credential{}}
				p.partner = s.newTenant(p.id)
				return &interruption{person: p, kind: kind, row: &r, after: after}
			}
			undisturbed := prepare(0)
			last := undisturbed.play(0, nil)
			for name, f := range faults {
				for commit := 1; commit <= undisturbed.commits; commit++ {
					t.Run(fmt.Sprintf("%s/%s/%s after commit %d", kind, r.name, name, commit), func(t *testing.T) {
						defer func(outer testing.TB) { s.t = outer }(s.t)
						s.t = t
						x := prepare(commit)
						x.play(last, f)
						x.wantDead(kind, &r)
					})
				}
			}
		}
	}
}
