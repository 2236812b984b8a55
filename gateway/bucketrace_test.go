package gateway

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// steppedCall is a client's request whose steps, the gateway's requests to the S3 server and to the store, each wait for the test.
type steppedCall struct {
	waiting chan struct{} // receives when a step is due, and is closed after the response
	proceed chan struct{}
	isDone  bool
	status  int
}

// advance runs the step that is due, and waits until the next is due or the call has ended.
func (c *steppedCall) advance() {
	c.proceed <- struct{}{}
	_, isWaiting := <-c.waiting
	c.isDone = !isWaiting
}

func (c *steppedCall) finish() {
	for !c.isDone {
		c.advance()
	}
}

// steppedGateway runs one steppedCall at a time.
type steppedGateway struct {
	url   string
	calls chan *steppedCall // holds the running call
}

func startSteppedGateway(t *testing.T, behind http.Handler) *steppedGateway {
	g := &steppedGateway{calls: make(chan *steppedCall, 1)}
	stepped := func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.URL.Path, "/raced-") {
				c := <-g.calls
				g.calls <- c
				c.waiting <- struct{}{}
				<-c.proceed
			}
			next.ServeHTTP(w, r)
		})
	}
	node, _ := url.Parse(worldOf(t).iam)
	store := httptest.NewServer(stepped(httputil.NewSingleHostReverseProxy(node)))
	t.Cleanup(store.Close)
	g.url = front(t, stepped(behind), func(c *Config) { c.Store = &url.URL{Scheme: "http", Host: store.Listener.Addr().String()} })
	return g
}

// start returns when the request's first step is due.
func (g *steppedGateway) start(t *testing.T, as sigv4.Credentials, method, bucket string) *steppedCall {
	c := &steppedCall{waiting: make(chan struct{}), proceed: make(chan struct{})}
	g.calls <- c
	r := request(t, as, method, g.url, "/"+bucket, sigv4.HexBody(nil), nil)
	go func() {
		defer close(c.waiting)
		if response, err := http.DefaultClient.Do(r); err == nil {
			response.Body.Close()
			c.status = response.StatusCode
		}
		<-g.calls
	}()
	_, isWaiting := <-c.waiting
	c.isDone = !isWaiting
	return c
}

// TestNoOrderOfACreationAndADeletionLeavesABucketWithoutItsOwner runs every order of the steps of the two requests.
func TestNoOrderOfACreationAndADeletionLeavesABucketWithoutItsOwner(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	owner, _, account := tenant(t, "racers")
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	creating, deleting, direct := startSteppedGateway(t, behind), startSteppedGateway(t, behind), front(t, behind, withStore(t))
	sendDirectly := func(method, bucket string) int {
		status, _ := send(t, request(t, owner, method, direct, "/"+bucket, sigv4.HexBody(nil), nil))
		return status
	}
	orders := 0
	for _, before := range []string{"exists", "leftover", "unknown", "deleted twice"} {
		for pending := []string{""}; len(pending) > 0; orders++ {
			order := pending[0]
			pending = pending[1:]
			bucket := fmt.Sprint("raced-", orders)
			if before != "unknown" && sendDirectly("PUT", bucket) != http.StatusOK {
				t.Fatal("no bucket")
			}
			if before == "leftover" {
				s.remove(bucket)
			}
			deletion := deleting.start(t, owner, "DELETE", bucket)
			if before == "deleted twice" {
				for s.has(bucket) {
					deletion.advance()
				}
				sendDirectly("DELETE", bucket)
			}
			creation := creating.start(t, owner, "PUT", bucket)
			for n := 0; !creation.isDone && !deletion.isDone; n++ {
				if n == len(order) {
					pending = append(pending, order+"d")
					order += "c"
				}
				map[byte]*steppedCall{'c': creation, 'd': deletion}[order[n]].advance()
			}
			creation.finish()
			deletion.finish()
			record, isRecorded := worldOf(t).node.View().Bucket(bucket)
			if s.has(bucket) && (!isRecorded || record.Account != account) || max(creation.status, deletion.status) >= 500 {
				t.Errorf("%s, in the order %s: the record is %+v after the statuses %d and %d", before, order, record, creation.status, deletion.status)
			}
			sendDirectly("DELETE", bucket)
			if _, isRecorded := worldOf(t).node.View().Bucket(bucket); isRecorded {
				t.Errorf("%s, in the order %s: a repeated deletion leaves the record", before, order)
			}
		}
	}
	t.Log(orders, "orders")
}

// TestNoOrderOfManyCreationsAndDeletionsLeavesABucketWithoutItsOwner runs the steps of equal requests in seeded random orders.
func TestNoOrderOfManyCreationsAndDeletionsLeavesABucketWithoutItsOwner(t *testing.T) {
	t.Parallel()
	owner, _, account := tenant(t, "crowd")
	s := &shelf{buckets: map[string]bool{}}
	behind, methods := &server{answer: s.answer}, []string{"PUT", "PUT", "PUT", "DELETE", "DELETE"}
	var gateways []*steppedGateway
	for range methods {
		gateways = append(gateways, startSteppedGateway(t, behind))
	}
	for seed := range tier.Rounds(t, uint64(40), 2000) {
		random, bucket := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("raced-", seed)
		calls := make([]*steppedCall, len(methods))
		for running := []int{0, 1, 2, 3, 4}; len(running) > 0; {
			at := random.IntN(len(running))
			n := running[at]
			if calls[n] == nil {
				calls[n] = gateways[n].start(t, owner, methods[n], bucket)
			}
			for steps := random.IntN(4); steps > 0 && !calls[n].isDone; steps-- {
				calls[n].advance()
			}
			if calls[n].isDone {
				running = slices.Delete(running, at, at+1)
			}
		}
		if record, isRecorded := worldOf(t).node.View().Bucket(bucket); s.has(bucket) && (!isRecorded || record.Account != account) {
			t.Errorf("seed %d: the record is %+v", seed, record)
		}
	}
}

func TestASlowCreationBesideAnotherRetainsItsRecord(t *testing.T) {
	t.Parallel()
	owner, _, _ := tenant(t, "slow racers")
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	creation := startSteppedGateway(t, behind).start(t, owner, "PUT", "raced-slowly")
	creation.advance() // the server has no bucket
	send(t, request(t, owner, "PUT", front(t, behind, withStore(t)), "/raced-slowly", sigv4.HexBody(nil), nil))
	creation.advance() // the record is replaced
	deletion := startSteppedGateway(t, behind).start(t, owner, "DELETE", "raced-slowly")
	for s.has("raced-slowly") {
		deletion.advance()
	}
	creation.finish()
	deletion.finish()
	if _, isRecorded := worldOf(t).node.View().Bucket("raced-slowly"); !isRecorded || !s.has("raced-slowly") {
		t.Errorf("after the statuses %d and %d, the record exists: %t", creation.status, deletion.status, isRecorded)
	}
}

func TestOfTwoDeletionsTheOneThatDeletedSucceeds(t *testing.T) {
	t.Parallel()
	owner, _, _ := tenant(t, "deleters")
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	direct := front(t, behind, withStore(t))
	send(t, request(t, owner, "PUT", direct, "/raced-twice", sigv4.HexBody(nil), nil))
	first := startSteppedGateway(t, behind).start(t, owner, "DELETE", "raced-twice")
	for s.has("raced-twice") {
		first.advance()
	}
	second, _ := send(t, request(t, owner, "DELETE", direct, "/raced-twice", sigv4.HexBody(nil), nil))
	first.finish()
	if first.status != http.StatusNoContent || second != http.StatusNotFound {
		t.Errorf("the deletions got %d and %d", first.status, second)
	}
}

func TestANameThatAnotherTenantHasTakenMeanwhileIsNoSuccess(t *testing.T) {
	t.Parallel()
	first, _, _ := tenant(t, "first racers")
	second, _, account := tenant(t, "second racers")
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	direct := front(t, behind, withStore(t))
	creation := startSteppedGateway(t, behind).start(t, first, "PUT", "raced-name")
	creation.advance()
	creation.advance() // the record exists
	send(t, request(t, first, "DELETE", direct, "/raced-name", sigv4.HexBody(nil), nil))
	send(t, request(t, second, "PUT", direct, "/raced-name", sigv4.HexBody(nil), nil))
	creation.finish()
	if record, ok := worldOf(t).node.View().Bucket("raced-name"); !ok || record.Account != account || creation.status != http.StatusConflict {
		t.Errorf("the record is %+v, and the first tenant got %d", record, creation.status)
	}
}

func TestAnOrdinaryCreationAndDeletionEachChangeTheRecordOnce(t *testing.T) {
	t.Parallel()
	owner, _, _ := tenant(t, "calm")
	s := &shelf{buckets: map[string]bool{}}
	direct, node := front(t, &server{answer: s.answer}, withStore(t)), worldOf(t).node
	for _, method := range []string{"PUT", "DELETE"} {
		if status, text := send(t, request(t, owner, method, direct, "/calm", sigv4.HexBody(nil), nil)); status >= 300 {
			t.Fatal(status, text)
		}
	}
	changes := 0
	for e := range node.History().Backward(^iam.Index(0)) {
		if r := e.Changed[0]; r.Is.Bucket != nil || r.Was.Bucket != nil {
			changes++
		}
	}
	if changes != 2 {
		t.Errorf("the record was changed %d times", changes)
	}
	if log, err := operator(t).Audit(t.Context(), client.AuditQuery{Limit: 10, Search: "CreateBucket"}); err != nil || len(log.Entries) != 1 {
		t.Errorf("the audit log has %d records of the creation: %v", len(log.Entries), err)
	}
}

// The root user can send a gateway's steps, because it is allowed to assign buckets.
func TestTheStoreDeletesARecordAtOnceOnlyIfItIsOlderThanTheDecision(t *testing.T) {
	t.Parallel()
	w := worldOf(t)
	step := func(method string, fields ...string) int {
		status, _ := send(t, request(t, w.root, method, w.iam, "/stepped", sigv4.HexBody(nil), nil, fields...))
		return status
	}
	for _, row := range []struct {
		state   string
		offset  int // of the decision from the record's index
		want    int
		remains bool
	}{
		{"", -1, 204, false}, // an older gateway
		{"deleted", 0, 204, false},
		{"deleted", -1, 202, true},
		{"deleted", 1000, 202, true}, // the sidecar has another history
		{"missing", 0, 202, true},
		{"absent", 0, 204, true}, // the record has no mark
		{"other", 0, 400, true},
	} {
		step("DELETE")
		step("PUT")
		got := step("DELETE", stateHeader, row.state, decidedHeader, fmt.Sprint(int(w.node.View().Index())+row.offset))
		if _, remains := w.node.View().Bucket("stepped"); got != row.want || remains != row.remains {
			t.Errorf("%+v: got %d, and the record remains: %t", row, got, remains)
		}
	}
}

func (s *shelf) has(bucket string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buckets[bucket]
}

func (s *shelf) remove(bucket string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.buckets, bucket)
}
