package call

import (
	"context"
	"errors"
	"net/http/httptest"
	"runtime"
	"slices"
	"testing"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

func (o *limitedQueues[K]) callsOf(key K) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	if l := o.each[key]; l != nil {
		return l.calls
	}
	return 0
}

func TestAnAccountHasABoundedShareOfReads(t *testing.T) {
	var s shares
	share := max(minShare, runtime.GOMAXPROCS(0)/4)
	turns := make(chan func(), maxPrincipalReads)
	for range maxPrincipalReads {
		go func() {
			if leave, err := s.enter(t.Context(), "tenant", "greedy"); err == nil {
				turns <- leave
			}
		}()
	}
	for s.principals.callsOf("greedy") < maxPrincipalReads || len(turns) < share {
		runtime.Gosched()
	}
	if _, err := s.enter(t.Context(), "tenant", "greedy"); !errors.Is(err, &iam.Error{Code: form.Throttling}) || len(turns) != share {
		t.Errorf("one too many: %v, with %d running", err, len(turns))
	}
	if _, err := s.enter(t.Context(), "other", "neighbor"); err != nil {
		t.Errorf("another account: %v", err)
	}

	admitted := make(chan error)
	go func() {
		_, err := s.enter(t.Context(), "tenant", "administrator")
		admitted <- err
	}()
	for s.accounts.callsOf("tenant") <= share {
		runtime.Gosched()
	}
	for range share { // the administrator waits only for the reads that are running
		(<-turns)()
	}
	if err := <-admitted; err != nil {
		t.Error(err)
	}
}

func TestAListStopsWhenItsClientLeaves(t *testing.T) {
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	c, read := new(Call), 0
	c.HTTP = httptest.NewRequestWithContext(ctx, "GET", "/", nil)
	_, _, err := PagedSlice(c, slices.Repeat([]string{"a"}, 100), func(s string) string { return s }, func(string) bool {
		if read++; read == 3 {
			leave()
		}
		return false
	})
	if read != 3 || !errors.Is(err, context.Canceled) || form.RefusalOf(err).Status >= 500 {
		t.Errorf("%d records were read; error %v", read, err)
	}
}
