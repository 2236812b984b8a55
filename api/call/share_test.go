package call

import (
	"context"
	"errors"
	"net/http/httptest"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

func TestAnAccountHasABoundedShareOfReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s shares
		enter := func(account iam.AccountID, principal iam.ARN) (leave func(), err error) {
			read, err := s.admit(principal)
			if err != nil {
				return nil, err
			}
			return s.enter(t.Context(), account, read)
		}
		share := max(minShare, runtime.GOMAXPROCS(0)/4)
		turns := make(chan func(), maxPrincipalReads)
		for range maxPrincipalReads {
			go func() {
				if leave, err := enter("tenant", "greedy"); err == nil {
					turns <- leave
				}
			}()
		}
		synctest.Wait()
		if _, err := enter("tenant", "greedy"); !errors.Is(err, &iam.Error{Code: form.Throttling}) || len(turns) != share {
			t.Errorf("one too many: %v, with %d running", err, len(turns))
		}
		if _, err := enter("other", "neighbor"); err != nil {
			t.Errorf("another account: %v", err)
		}

		admitted := make(chan error)
		go func() {
			_, err := enter("tenant", "administrator")
			admitted <- err
		}()
		synctest.Wait()
		for range share { // the administrator waits only for the reads that are running
			(<-turns)()
		}
		if err := <-admitted; err != nil {
			t.Error(err)
		}
	})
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
