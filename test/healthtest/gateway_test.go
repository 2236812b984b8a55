//go:build linux

package healthtest

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

var gatewayRows = []row{{
	name: "the S3 server is down",
	cause: func(s *site) func() {
		s.servers[0].stop()
		return s.servers[0].start
	},
	harm:      (*site).read,
	want:      conditions{health.ServerUnreachable},
	atGateway: conditions{health.ServerUnreachable},
}, {
	name: "the gateway's key is deleted at the S3 server",
	cause: func(s *site) func() {
		return s.servers[0].reject(403, "InvalidAccessKeyId", func(r *http.Request) bool { return r.Header.Get("Authorization") != "" })
	},
	harm:      (*site).read,
	want:      conditions{health.CredentialsRejected},
	atGateway: conditions{health.CredentialsRejected},
}, {
	name: "the S3 server fails every request",
	cause: func(s *site) func() {
		return s.servers[0].reject(500, "InternalError", func(*http.Request) bool { return true })
	},
	harm: (*site).readOften,
	want: conditions{health.MostRequestsFail},
	may:  conditions{health.BucketNotMeasured},
}, {
	name:  "one client repeats a request that makes the S3 server fail",
	cause: func(s *site) func() { return s.failReads(1) },
	harm:  (*site).readOften,
	want:  conditions{health.SomeRequestsFail},
}, {
	name:  "the S3 server fails to read one object in five",
	cause: func(s *site) func() { return s.failReads(5) },
	harm:  (*site).readOften,
	want:  conditions{health.SomeRequestsFail},
}, {
	name: "the gateway has a wrong address of the store",
	cause: func(s *site) func() {
		return s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.Store = &url.URL{Scheme: "http", Host: "typo:8470"} })
	},
	harm:      (*site).change,
	want:      conditions{health.StoreAPIUnavailable},
	atGateway: conditions{health.StoreAPIUnavailable},
}, {
	name: "the source of the gateway's credentials fails",
	cause: func(s *site) func() {
		source := &keySource{key: s.gateways[0].config.Key}
		source.isSealed.Store(true)
		s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.KeySource = source })
		return func() { source.isSealed.Store(false) }
	},
	want:      conditions{health.CredentialsNotRenewed},
	atGateway: conditions{health.CredentialsNotRenewed},
}, {
	name: "a proxy hides the product of the S3 server",
	cause: func(s *site) func() {
		return s.gateways[0].reconfigure(func(g *gatewayHost) { g.config.Type = "" })
	},
	harm: func(s *site) error { return s.callS3("GET", "/data?versioning", nil) },
	want: conditions{health.FeaturesUnavailable},
}, {
	name: "the bucket of the access log is read-only",
	cause: func(s *site) func() {
		s.enableAccessLog()
		return s.servers[0].reject(403, "AccessDenied", func(r *http.Request) bool {
			return r.Method == "PUT" && strings.HasPrefix(r.URL.Path, "/"+v1.AccessLogBucket)
		})
	},
	want: conditions{health.AccessLogUnwritable},
}, {
	name: "an account with a small quota deletes many long keys",
	cause: func(s *site) func() {
		s.enableAccessLog()
		var made v1.NewAccount
		s.administer("POST /v1/accounts", v1.AccountChange{Name: new("tenant")}, &made)
		s.administer("PUT /v1/buckets/data", v1.Owner{Account: made.ID}, nil)
		s.ann = sigv4.Credentials{AccessKeyID: made.Key, Secret: made.Secret}
		s.limitStorage(1 << 20)
		return func() { s.limitStorage(1 << 30) }
	},
	harm: (*site).deleteRandomKeys,
	want: conditions{health.AccessLogBudgetUsed},
}, {
	name: "the gateway is not allowed to list a bucket",
	cause: func(s *site) func() {
		return s.servers[0].reject(403, "AccessDenied", func(r *http.Request) bool { return r.URL.Path == "/data" || r.URL.Path == "/data/" })
	},
	want:      conditions{health.BucketNotMeasured},
	atGateway: conditions{health.BucketNotMeasured},
}, {
	name: "the file server cannot read a folder",
	cause: func(s *site) func() {
		s.useSharedFiles()
		return s.servers[0].misbehave(func(w http.ResponseWriter, _ *http.Request) bool {
			w.Header().Set("X-Doorward-Incomplete", "true")
			return false
		})
	},
	want: conditions{health.UsageIncomplete},
}, {
	name: "a second S3 server is configured but not added",
	cause: func(s *site) func() {
		s.connectCeph()
		return s.addCeph
	},
	want: conditions{health.ServerUnused},
}, {
	name: "a bucket is created at the second S3 server directly",
	cause: func(s *site) func() {
		s.addCeph()
		s.connectCeph("scans")
		return func() {
			s.administer("PUT /v1/buckets/scans", v1.Owner{Account: iam.FirstAccount, Backend: "ceph"}, nil)
		}
	},
	harm: func(s *site) error { return s.callS3("GET", "/scans/1", nil) },
	want: conditions{health.BucketsUnrecorded},
}, {
	name: "both S3 servers have a bucket",
	cause: func(s *site) func() {
		s.addCeph()
		ceph := s.connectCeph("data")
		return func() { ceph.setBuckets() }
	},
	want: conditions{health.BucketCopies},
}, {
	name: "a second gateway serves another S3 server under the same name",
	cause: func(s *site) func() {
		second := s.newGateway("second")
		second.config.Backend.Host = s.newS3Server("ceph").address
		second.start()
		return func() {
			s.addCeph()
			second.reconfigure(func(g *gatewayHost) { g.config.Name = "ceph" })
		}
	},
	want: conditions{health.ServerNameShared},
}, {
	name: "the S3 server loses its volume",
	cause: func(s *site) func() {
		s.administer("PUT /v1/buckets/data", v1.Owner{Account: iam.FirstAccount}, nil)
		time.Sleep(time.Minute)
		s.servers[0].setBuckets()
		s.gateways[0].reconfigure(func(*gatewayHost) {})
		return func() {
			s.servers[0].setBuckets("data")
			s.gateways[0].reconfigure(func(*gatewayHost) {})
		}
	},
	want: conditions{health.BucketsMissing},
}}

// failReads makes one in n reads of an object fail.
func (s *site) failReads(n int64) (fix func()) {
	var reads atomic.Int64
	return s.servers[0].reject(500, "InternalError", func(r *http.Request) bool { return r.URL.Path == "/data/report" && reads.Add(1)%n == 0 })
}

func (s *site) readOften() (err error) {
	for range 30 {
		err = errors.Join(err, s.read())
	}
	return err
}

// connectCeph gives the first gateway a second S3 server.
func (s *site) connectCeph(buckets ...string) *s3Server {
	ceph := s.newS3Server("ceph", buckets...)
	s.gateways[0].reconfigure(func(g *gatewayHost) {
		second := g.describe(ceph)
		second.Name = "ceph"
		g.config.MoreBackends = []gateway.Config{second}
	})
	return ceph
}

func (s *site) addCeph() {
	s.administer("PUT /v1/buckets/data", v1.Owner{Account: iam.FirstAccount}, nil)
	s.administer("POST /v1/backends", v1.NewBackend{Name: "ceph", Force: true}, nil)
}

type keySource struct {
	key      sigv4.Credentials
	isSealed atomic.Bool
}

func (k *keySource) Get(context.Context, bool) (sigv4.Credentials, time.Time, error) {
	if k.isSealed.Load() {
		return sigv4.Credentials{}, time.Time{}, errors.New("the vault is sealed")
	}
	return k.key, time.Time{}, nil
}

func (s *site) enableAccessLog() {
	account := iam.AccountID(v1.AccessLogAccounts + strings.Repeat("1", 12-len(v1.AccessLogAccounts)))
	s.administer("POST /v1/accounts", v1.AccountChange{ID: account, Name: new("access-log")}, nil)
	s.administer("PUT /v1/buckets/"+v1.AccessLogBucket, v1.Owner{Account: account}, nil)
}

func (s *site) limitStorage(bytes uint64) {
	s.administer("PATCH /v1/accounts/tenant", v1.AccountChange{Limits: &portable.Limits{Storage: bytes}}, nil)
}

// deleteRandomKeys adds about 600 kB to the compressed access log.
func (s *site) deleteRandomKeys() error {
	var list strings.Builder
	for range 1000 {
		list.WriteString("<Object><Key>")
		for range 35 {
			list.WriteString(rand.Text())
		}
		list.WriteString("</Key></Object>")
	}
	_, err := s.send(request{method: "POST", url: s.gateways[0].url() + "/data?delete", body: "<Delete>" + list.String() + "</Delete>", key: s.ann, service: sigv4.S3})
	return err
}
