package peer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/raft"
)

var abc = []raft.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}

func TestQueryAllQueriesInParallel(t *testing.T) {
	var arrived sync.WaitGroup
	arrived.Add(len(abc))
	responses := QueryAll(t.Context(), abc, time.Hour, func(_ context.Context, m raft.Member) (string, error) {
		arrived.Done()
		arrived.Wait() // a serial loop never gets past this line
		if m.ID == "b" {
			return "", ErrUnreachable
		}
		return "from " + m.ID, nil
	})
	if got := responses.Values(); !slices.Equal(got, []string{"from a", "from c"}) {
		t.Errorf("values: %q", got)
	}
	if got := responses.Failed(); !slices.Equal(got, []string{"b"}) || !errors.Is(responses.Err(), ErrUnreachable) {
		t.Errorf("failed: %q, %v", got, responses.Err())
	}
}

func TestCatchUp(t *testing.T) {
	type span struct{ from, to uint64 }
	hangs, fails := span{1, 0}, span{2, 0}
	for _, c := range []struct {
		name    string
		self    string
		has     map[string]span
		want    []span
		err     error // nil with no parts: any error but ErrNoSource
		fetches int32 // maximum
	}{
		{"one source sends all later parts", "a", map[string]span{"b": {0, 30}, "c": {0, 30}}, []span{{0, 10}, {10, 20}, {20, 30}}, nil, 4},
		{"an unresponsive member delays nothing", "a", map[string]span{"b": hangs, "c": {0, 30}}, []span{{0, 10}, {10, 20}, {20, 30}}, nil, 4},
		{"the smallest gap wins", "a", map[string]span{"b": {25, 30}, "c": {20, 30}}, []span{{20, 30}}, nil, 2},
		{"another member continues where the source ends", "a", map[string]span{"b": {0, 20}, "c": {15, 30}}, []span{{0, 10}, {10, 20}, {20, 30}}, nil, 6},
		{"entries that no member has are lost", "a", nil, nil, ErrNoSource, 2},
		{"a member that fails may have the entries", "a", map[string]span{"b": fails}, nil, ErrUnreachable, 2},
		{"a joining node does not give entries up", "d", nil, nil, nil, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []span
			var end uint64
			var fetches atomic.Int32
			err := DerivedLog[span]{
				End:   func() uint64 { return end },
				Range: func(p span) (uint64, uint64) { return p.from, p.to },
				Fetch: func(ctx context.Context, m raft.Member, after uint64) (span, error) {
					fetches.Add(1)
					switch c.has[m.ID] {
					case hangs:
						<-ctx.Done()
						return span{}, ctx.Err()
					case fails:
						return span{}, ErrUnreachable
					}
					from := max(after, c.has[m.ID].from)
					return span{from, min(from+10, c.has[m.ID].to)}, nil
				},
				Append: func(p span) error { got, end = append(got, p), p.to; return nil },
			}.CatchUp(t.Context(), 30, c.self, abc, time.Hour)
			if !slices.Equal(got, c.want) || fetches.Load() > c.fetches {
				t.Errorf("appended %v after %d fetches, want %v after at most %d", got, fetches.Load(), c.want, c.fetches)
			}
			if (err == nil) != (c.want != nil) || c.err != nil && !errors.Is(err, c.err) || c.err != ErrNoSource && errors.Is(err, ErrNoSource) {
				t.Errorf("error %v, want %v", err, c.err)
			}
		})
	}
}
