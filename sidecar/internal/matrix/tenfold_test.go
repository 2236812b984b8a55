package matrix_test

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar/internal/matrix"
)

// TestEachInterfaceAnswersAsTheReferenceUnderLoad is TestEachInterfaceAnswersAsTheReference in a world ten times
// as large, with many clients at once at each interface.
func TestEachInterfaceAnswersAsTheReferenceUnderLoad(t *testing.T) {
	tier.CI(t)
	w, err := matrix.New(t.Context(), 38)
	if err == nil {
		err = w.Grow(t.Context(), 10)
	}
	if err != nil {
		t.Fatal(err)
	}
	all, cases, allowed := interfaces(t, w), make([]*matrix.Case, 300), 0
	for n := range cases {
		cases[n] = w.Case()
		if w.Reference(cases[n]) {
			allowed++
		}
	}
	if allowed < 10 || allowed > len(cases)-10 {
		t.Errorf("%d requests of %d are allowed", allowed, len(cases))
	}
	for _, i := range all {
		var next, asked atomic.Int32
		var clients sync.WaitGroup
		for range 32 {
			clients.Go(func() {
				for n := next.Add(1) - 1; int(n) < len(cases); n = next.Add(1) - 1 {
					wrong, was := w.Wrong(i, cases[n])
					if wrong != "" {
						t.Error(wrong)
					}
					if was {
						asked.Add(1)
					}
				}
			})
		}
		clients.Wait()
		if asked.Load() == 0 {
			t.Errorf("%s was not asked", i.Name)
		}
	}
}
