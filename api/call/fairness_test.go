package call

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestAccountsTakeTurns has one account ask for thousands of changes before another asks for one.
func TestAccountsTakeTurns(t *testing.T) {
	var all fairQueue
	for range maxConcurrentChanges {
		if err := all.acquire(t.Context(), "greedy"); err != nil {
			t.Fatal(err)
		}
	}
	got := make(chan iam.AccountID)
	ask := func(account iam.AccountID) {
		before := all.asked()
		go func() {
			if err := all.acquire(t.Context(), account); err == nil {
				got <- account
			}
		}()
		for all.asked() == before { // until it waits
			runtime.Gosched()
		}
	}
	for range 100 {
		ask("greedy")
	}
	ask("modest")
	ask("modest")
	var order []iam.AccountID
	for range 4 {
		all.release()
		order = append(order, <-got)
	}
	if want := "[greedy modest greedy modest]"; fmt.Sprint(order) != want {
		t.Errorf("turns went to %v, want %s", order, want)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := all.acquire(gone, "gone"); !errors.Is(err, context.Canceled) {
		t.Errorf("a caller that is gone: %v", err)
	}
}

// fullNode is what a node has whose account "greedy" asks for too much: nobody gets to the store or to the audit log.
type fullNode struct {
	t *testing.T
	nodeapi.Store
	nodeapi.Secrets
	nodeapi.Tokens
	nodeapi.Auditor
}

func (n fullNode) View() *state.View { return state.Empty() }
func (n fullNode) Err() error        { return nil }
func (n fullNode) Consistent(context.Context) (*state.View, error) {
	n.t.Error("a majority was asked before the refusal")
	return state.Empty(), nil
}

func (n fullNode) Append(context.Context, audit.Record, bool) error {
	n.t.Error("the refusal is in the audit log")
	return nil
}

// TestAnAccountThatAsksForTooMuchIsRefusedAtOnce has as many changes of one account wait as may.
// Neither the log nor the audit log gets a line for each that is refused then.
func TestAnAccountThatAsksForTooMuchIsRefusedAtOnce(t *testing.T) {
	var log strings.Builder
	full := fullNode{t: t}
	n, err := NewNode(Config{Store: full, Secrets: full, Tokens: full, Audit: full, Log: slog.New(slog.NewTextHandler(&log, nil))}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	all := &n.turns
	all.taken, all.order = maxConcurrentChanges, []iam.AccountID{"greedy"}
	all.waiting = map[iam.AccountID][]chan struct{}{"greedy": make([]chan struct{}, maxWaiting)}
	c := n.NewCall(t.Context(), httptest.NewRequest("POST", "/", nil), "id")
	c.Caller.Account, c.Caller.ARN, c.term = "greedy", "arn:aws:iam::000000000000:user/alice", 1
	err = c.Propose(iam.CreateUser{})
	if told := c.Fail("CreateUser", err); told.Status != 503 || told.Code != iam.ServiceUnavailable || !told.Again {
		t.Errorf("the refusal is %+v", told)
	}
	if c.ShouldRetry(err) {
		t.Error("the call is to be decided again, by a majority")
	}
	if log.String() != "" {
		t.Errorf("logged: %s", &log)
	}
	others, cancel := context.WithCancel(t.Context())
	cancel()
	if err := all.acquire(others, "modest"); !errors.Is(err, context.Canceled) {
		t.Errorf("another account did not wait: %v", err)
	}
}

func (t *fairQueue) asked() (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, queue := range t.waiting {
		n += len(queue)
	}
	return n
}

// TestAnAccountHasOneHeavyCallUnderWay holds an account to one import in memory at a time, and to a bound of
// those that wait, while another account is not kept waiting.
func TestAnAccountHasOneHeavyCallUnderWay(t *testing.T) {
	var all limitedQueues[iam.AccountID]
	leave, err := all.enter(t.Context(), "greedy", 1, maxInLine)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	waited := make(chan error)
	for range maxInLine - 1 {
		go func() {
			_, err := all.enter(ctx, "greedy", 1, maxInLine)
			waited <- err
		}()
	}
	in := func() int {
		all.mu.Lock()
		defer all.mu.Unlock()
		if l := all.each["greedy"]; l != nil {
			return l.calls
		}
		return 0
	}
	for in() < maxInLine {
		runtime.Gosched()
	}
	if _, err := all.enter(t.Context(), "greedy", 1, maxInLine); !errors.Is(err, &iam.Error{Code: form.Throttling}) {
		t.Errorf("one too many: %v", err)
	}
	other, err := all.enter(t.Context(), "modest", 1, maxInLine)
	if err != nil {
		t.Fatal(err)
	}
	other()
	cancel()
	for range maxInLine - 1 {
		if err := <-waited; !errors.Is(err, context.Canceled) {
			t.Errorf("a call that waits while another is under way: %v", err)
		}
	}
	leave()
	if again, err := all.enter(t.Context(), "greedy", 1, maxInLine); err != nil || in() != 1 {
		t.Errorf("after all have gone: %v", err)
	} else {
		again()
	}
}
