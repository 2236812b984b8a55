package usage

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/internal/subprocess"
)

func TestALackOfDescriptorsDamagesNoUsage(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	dir := t.TempDir()
	a, b := openTotals(t, dir, someNoon), openTotals(t, t.TempDir(), someNoon)
	record(t, b, someNoon, 1)
	synchronize(t, a, b, someNoon)
	record(t, a, someNoon, 7)
	var sent Exchange
	subprocess.WithoutDescriptors(t, func() {
		_, opening := Open(dir, someNoon)
		_, openingTotals := OpenTotals(a.table, someNoon)
		_, querying := a.Query(t.Context(), allTime, nil)
		for _, err := range []error{opening, openingTotals, querying, a.loadIndex(a.own)} {
			if !errors.Is(err, syscall.EMFILE) || strings.Contains(err.Error(), "damaged") || strings.Contains(err.Error(), "delete") {
				t.Errorf("the error is %v", err)
			}
		}
		sent = a.exchangeFor(b.versions())
		for _, u := range a.Export() {
			if len(u.Gaps) == 0 {
				t.Errorf("a backup does not record its missing days: %+v", u)
			}
		}
	})
	for _, u := range sent.Updates {
		if len(u.Gaps) > 0 {
			t.Errorf("another node receives the gaps %v", u.Gaps)
		}
	}
	if err := b.Merge(sent.Updates, someNoon); err != nil {
		t.Fatal(err)
	}
	synchronize(t, a, b, someNoon)
	if own, _ := total(t, open(t, dir, someNoon), allTime); own != 7 || copiedRequests(t, b) != 7 {
		t.Errorf("of 7 requests, the node has %d, and the other node %d", own, copiedRequests(t, b))
	}
}
