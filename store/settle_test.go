package store

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"
)

func TestTheLeaderSettlesWhenElectedAndThenPeriodically(t *testing.T) {
	leading := []bool{false, true, true, true, false, true}
	after := []time.Duration{0, time.Second, time.Minute, time.Second + settleEvery, settleEvery + time.Minute, settleEvery + 2*time.Minute}
	ticks := make(chan time.Time, len(after))
	for _, d := range after {
		ticks <- time.Unix(1e9, 0).Add(d)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	tick, settled := -1, []int(nil)
	leads := func() bool {
		if tick++; tick == len(leading)-1 {
			stop()
		}
		return leading[tick]
	}
	settleLoop(ctx, ticks, leads, func(context.Context) error { settled = append(settled, tick); return nil }, slog.New(slog.DiscardHandler))
	if want := []int{1, 3, 5}; !slices.Equal(settled, want) {
		t.Errorf("settled at the ticks %v, want %v", settled, want)
	}
}
