package quick

import (
	"context"
	"fmt"
	"net/http"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/sidecar/protocol"
)

// prepareAuth returns nginx's subrequest to the handler of /auth, without a connection.
func prepareAuth() (work measure.Work, end func() error, err error) {
	p, host, err := bench.Inhabit(context.Background(), workload.Config{Seed: 1, Keys: 1, Statements: []int{10}})
	if err != nil {
		return work, nil, err
	}
	signed, err := bench.Get(p.Key(0), p.Secret(p.Key(0)), "project-00000", "team/2026/11/report.csv")
	if err != nil {
		return work, host.Close, err
	}
	q := bench.Question(signed)
	in := bench.AsNginx("127.0.0.1", &workload.Request{Check: protocol.Check{Method: q.Method, Target: q.Target, Remote: q.Remote.String(), Headers: q.Headers}})
	handler, out := frontend.New(frontend.Config{Proxy: &frontend.Nginx}, host.Authorizer), &statusRecorder{header: http.Header{}}
	work.Do = func(n int) {
		for range n {
			clear(out.header)
			handler.ServeHTTP(out, in)
			if out.status != http.StatusOK {
				panic(fmt.Sprintf("/auth returned %d: %s", out.status, out.text))
			}
		}
	}
	return work, host.Close, nil
}
