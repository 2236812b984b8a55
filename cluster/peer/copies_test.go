package peer

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// source responds with a record of the requested size. It fails for size 0, and hangs for size 1.
type source struct{ end <-chan struct{} }

func (s source) Records(size uint64, reply *[]iam.AuditRecord) error {
	switch size {
	case 0:
		return errors.New("a file is damaged")
	case 1:
		<-s.end
	}
	*reply = []iam.AuditRecord{{Text: make([]byte, size)}}
	return nil
}

func (source) ExchangeUsage(usage.Exchange, *usage.Exchange) error { return nil }

// trickle reads at most 32 KiB a second.
type trickle struct{ net.Conn }

func (c trickle) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), 32<<10)])
	time.Sleep(time.Duration(n) * time.Second / (32 << 10))
	return n, err
}

func withCopyPool(t *testing.T, scenario func(t *testing.T, fetch func(size uint64) error, p *Pool, dials *atomic.Int32)) {
	synctest.Test(t, func(t *testing.T) {
		serve, dials := serving(t, source{t.Context().Done()}), new(atomic.Int32)
		p := NewCopyPool(func(context.Context, string, string) (net.Conn, error) {
			dials.Add(1)
			here, there := net.Pipe()
			go serve(trickle{there}) // ends with the connection
			return trickle{here}, nil
		})
		scenario(t, func(size uint64) error {
			_, err := p.Records(t.Context(), "id", "address", size)
			return err
		}, p, dials)
		p.Close()
		time.Sleep(time.Minute)
	})
}

func TestACopyEndsAfterSilenceOrAfterTheTimeOfAPart(t *testing.T) {
	for name, row := range map[string]struct {
		size  uint64
		want  error
		after time.Duration // of virtual time
	}{
		"a slow part arrives":       {4 << 20, nil, 128 * time.Second},
		"the node hangs":            {1, errSilent, 10 * time.Second},
		"a part takes far too long": {12 << 20, context.DeadlineExceeded, 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withCopyPool(t, func(t *testing.T, fetch func(uint64) error, _ *Pool, _ *atomic.Int32) {
				began := time.Now()
				err := fetch(row.size)
				if took := time.Since(began).Round(time.Second); !errors.Is(err, row.want) || took != row.after {
					t.Errorf("%v after %v; want %v after %v", err, took, row.want, row.after)
				}
			})
		})
	}
}

func TestTheConnectionForCopiesOutlastsIdlenessUploadsAndErrors(t *testing.T) {
	withCopyPool(t, func(t *testing.T, fetch func(uint64) error, p *Pool, dials *atomic.Int32) {
		if err := fetch(0); !errors.Is(err, ErrNoAnswer) {
			t.Errorf("a damaged file gives %v", err)
		}
		time.Sleep(time.Hour)
		if _, err := p.ExchangeUsage(t.Context(), "id", "address", usage.Exchange{From: strings.Repeat("x", 1<<20)}); err != nil {
			t.Error(err)
		}
		if err := fetch(2); err != nil || dials.Load() != 1 {
			t.Errorf("%v, with %d connections", err, dials.Load())
		}
	})
}

func TestACopyOutlastsItsCallersAndLaterCallersShareTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started := 0
		c := NewCopier(func(ctx context.Context, _ raft.Member) (int, error) {
			started++
			select {
			case <-time.After(time.Minute):
			case <-ctx.Done():
			}
			return started, ctx.Err()
		})
		brief, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := c.Await(brief, raft.Member{ID: "a"}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the first caller gets %v", err)
		}
		var callers sync.WaitGroup
		for i := range 10 {
			callers.Go(func() {
				if got, err := c.Await(t.Context(), raft.Member{ID: "a", Voter: i%2 == 0}); got != 2 || err != nil {
					t.Errorf("a later caller gets the result of copy %d: %v", got, err)
				}
			})
		}
		callers.Wait()
		c.Start(raft.Member{ID: "a"})
		c.Close()
		if _, err := c.Await(t.Context(), raft.Member{ID: "a"}); err == nil || started != 3 {
			t.Errorf("after Close: %v, and %d copies have started", err, started)
		}
	})
}
