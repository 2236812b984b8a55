package quick

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// listed is the number of buckets in the list, of which the caller can see only some.
const listed = 1000

// using lists the actions that are checked for each bucket of a list. The workload's policies allow some of them. The gateway
// checks other actions in the same form.
var using = []protocol.Context{
	{Action: "s3:PutObject", Resource: "/team/report.csv"}, {Action: "s3:ListBucket"}, {Action: "s3:GetObject", Resource: "/team/report.csv"},
}

// buckets returns an operation that finds the buckets of a list that a caller can see, or does only its cryptography.
func newBucketListWork(cryptography bool) (measure.Work, func() error, error) {
	p, host, err := bench.Inhabit(context.Background(), workload.Config{Seed: 1, Keys: 1, Statements: []int{listed}})
	if err != nil {
		return measure.Work{}, nil, err
	}
	work, err := newVisibilityWork(host.Authorizer, sigv4.Credentials{AccessKeyID: p.Key(0), Secret: p.Secret(p.Key(0))}, cryptography)
	return work, host.Close, err
}

func newVisibilityWork(a *sidecar.Authorizer, as sigv4.Credentials, cryptography bool) (measure.Work, error) {
	r, err := http.NewRequest(http.MethodGet, "https://s3.example.com/", nil)
	if err != nil {
		return measure.Work{}, err
	}
	now := iam.At(time.Now())
	if err := sigv4.Sign(r, as, workload.Region, sigv4.S3, sigv4.UnsignedPayload, now); err != nil {
		return measure.Work{}, err
	}
	if cryptography {
		return bench.Floor(r), nil
	}
	seen := sigv4.FromHTTP(r, nil)
	claim, err := (&sigv4.Rules{Services: []sigv4.Service{sigv4.S3}, AnyRegion: true}).Parse(&seen, now)
	if err != nil {
		return measure.Work{}, err
	}
	names := make([]string, listed)
	for n := range names {
		names[n] = fmt.Sprintf("project-%05d", n)
	}
	q := &sidecar.Attested{Claim: claim.Attest(0), Contexts: using}
	var d sidecar.Decision
	if sees := a.SeesBuckets(context.Background(), q, names, &d); !slices.Contains(sees, true) || !slices.Contains(sees, false) {
		return measure.Work{}, errors.New("the caller has to see some buckets of the list and not others: " + d.Message())
	}
	return measure.Work{Do: func(n int) {
		for range n {
			a.SeesBuckets(context.Background(), q, names, &d)
		}
	}}, nil
}
