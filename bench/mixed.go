package bench

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"hash"
	"net/http"
	"time"

	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// MixedTraffic returns a company's traffic with only allowed requests, whose authorization can be measured repeatedly. One
// request in ten is a presigned URL.
func MixedTraffic() workload.Traffic {
	t := workload.DefaultTraffic()
	t.Denied, t.Forged, t.Presigned = 0, 0, 0.1
	return t
}

// Mixed returns three operations on requests from many access keys. Unlike in [Verify.Works], consecutive requests rarely share a
// key, so the caches of the CPU and of Doorward hold little about the next request. The text of a request is different: a server
// has just received it, so loading it must not count as authorization. The first operation only reads that text. The second reads
// it and does the cryptography; the third reads it and does the whole authorization.
func Mixed(ctx context.Context, c workload.Config, t workload.Traffic) (works []measure.Work, close func() error, err error) {
	p, host, err := Inhabit(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	requests, err := p.Requests(t, time.Now())
	if err != nil {
		return nil, host.Close, err
	}
	floors, keys := make([]cryptoBaseline, len(requests)), map[iam.AccessKeyID]hash.Hash{}
	var d sidecar.Decision
	for i := range requests {
		q := &requests[i].Sidecar
		host.Authorizer.Authorize(ctx, q, &d)
		if !d.Allowed() {
			return nil, host.Close, fmt.Errorf("%s %s is not allowed: %s", q.Method, q.Target, d.Message())
		}
		if keys[d.AccessKey] == nil {
			keys[d.AccessKey] = hmac.New(sha256.New, []byte(d.AccessKey))
		}
		if floors[i], err = newCryptoBaseline(q, keys[d.AccessKey]); err != nil {
			return nil, host.Close, err
		}
	}
	return []measure.Work{
		newRoundRobinWork("", requests, func(int, *sidecar.Request) {}),
		newRoundRobinWork(baselineName, requests, func(i int, _ *sidecar.Request) { floors[i].do() }),
		newRoundRobinWork("end to end", requests, func(_ int, q *sidecar.Request) { host.Authorizer.Authorize(ctx, q, &d) }),
	}, host.Close, nil
}

const baselineName = "bare SHA-256 and HMAC"

// inbox holds a small batch of requests that a server has just received.
type inbox struct {
	requests [8]sidecar.Request
	text     int // a checksum, so that the reads are not optimized away
}

// receive overwrites the previous requests with the next ones, and touches each CPU cache line of their text.
func (b *inbox) receive(next []workload.Request) {
	for i := range min(len(b.requests), len(next)) {
		q := &b.requests[i]
		fields := append(q.Headers[:0], next[i].Sidecar.Headers...)
		*q = next[i].Sidecar
		q.Headers = fields
		b.touchCacheLines(q.Target)
		for _, f := range fields {
			b.touchCacheLines(f.Name)
			b.touchCacheLines(f.Value)
		}
	}
}

func (b *inbox) touchCacheLines(text string) {
	const line = 64
	for ; len(text) > line; text = text[line:] {
		b.text += int(text[0])
	}
	if text != "" {
		b.text += int(text[0]) + int(text[len(text)-1])
	}
}

// inTurns returns an operation that calls do for each request in turn, shortly after the request was received.
func newRoundRobinWork(name string, requests []workload.Request, do func(i int, q *sidecar.Request)) measure.Work {
	next, b := 0, new(inbox)
	return measure.Work{Name: name, Do: func(n int) {
		for range n {
			at := next % len(b.requests)
			if at == 0 {
				b.receive(requests[next:])
			}
			do(next, &b.requests[at])
			next = (next + 1) % len(requests)
		}
	}}
}

// floor is [Floor] for one of many requests.
type cryptoBaseline struct {
	key               hash.Hash
	canonical, toSign int // lengths in bytes; the content does not affect the time
}

func newCryptoBaseline(q *sidecar.Request, key hash.Hash) (cryptoBaseline, error) {
	r, err := http.NewRequest(q.Method, "https://s3.example.com"+q.Target, nil)
	if err != nil {
		return cryptoBaseline{}, err
	}
	for _, field := range q.Headers {
		r.Header.Set(field.Name, field.Value)
	}
	request, toSign := canonical(r)
	return cryptoBaseline{key, len(request), len(toSign)}, nil
}

// hashed is large enough for any canonical request and for its hashes.
var hashed [1 << 14]byte

func (f *cryptoBaseline) do() {
	*(*[sha256.Size]byte)(hashed[:]) = sha256.Sum256(hashed[:f.canonical])
	f.key.Reset()
	f.key.Write(hashed[:f.toSign])
	f.key.Sum(hashed[:0])
}

// Mixed adds the table of mixed traffic.
func (b Verify) Mixed(ctx context.Context, to *report.Report) error {
	c, t := workload.DefaultConfig(), MixedTraffic()
	b.Progress.Step("verify: %d requests of %d keys in %d turns", t.Requests, c.Keys, b.Rounds)
	works, end, err := Mixed(ctx, c, t)
	if end != nil {
		defer end()
	}
	if err != nil {
		return err
	}
	costs := measure.Compare(b.Rounds, works...)
	table := to.Add("mixed", "keys", c.Keys, "different requests", t.Requests, "zipf", t.Skew, "sessions", c.Sessions, "presigned", t.Presigned, "turns", b.Rounds)
	floor := costs[1].Beside(costs[0])
	for i, cost := range costs[1:] {
		cost = cost.Beside(costs[0])
		table.Row(works[i+1].Name, append(Costs(cost), OverFloor(cost, floor)...)...)
	}
	return nil
}
