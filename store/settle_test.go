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
	settleLoop(ctx, ticks, leads, func() uint16 { return 1 }, func(context.Context) error { settled = append(settled, tick); return nil }, slog.New(slog.DiscardHandler))
	if want := []int{1, 3, 5}; !slices.Equal(settled, want) {
		t.Errorf("settled at the ticks %v, want %v", settled, want)
	}
}

func TestTheLeaderSettlesAfterARiseOfTheLevel(t *testing.T) {
	levels := []uint16{20, 20, 20, 21, 21, 21, 21}
	ticks := make(chan time.Time, len(levels))
	for i := range len(levels) - 1 {
		ticks <- time.Unix(1e9+int64(i), 0)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	calls, settled := -1, []uint16(nil)
	level := func() uint16 {
		calls++
		if calls == len(levels)-1 {
			stop()
		}
		return levels[calls]
	}
	settle := func(context.Context) error {
		settled = append(settled, levels[calls])
		return nil
	}
	settleLoop(ctx, ticks, func() bool { return true }, level, settle, slog.New(slog.DiscardHandler))
	if want := []uint16{20, 21}; !slices.Equal(settled, want) {
		t.Errorf("settled at the levels %v, want %v", settled, want)
	}
}
