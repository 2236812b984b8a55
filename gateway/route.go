package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// router selects the S3 server of a request. While the store's servers have no names, the first server gets all requests.
type router struct {
	first      *backendServer
	all        []*backendServer
	newBuckets *backendServer
	// nowhere is the server of a bucket that this gateway cannot serve. All of its requests fail with [errUnrouted].
	nowhere *backendServer
}

var errUnrouted = errors.New("the gateway has no S3 server for the bucket")

type unroutedTransport struct{}

func (unroutedTransport) RoundTrip(*http.Request) (*http.Response, error) { return nil, errUnrouted }

func newRouter(config *Config) (r router, err error) {
	for _, c := range config.AllBackends() {
		s, err := newBackendServer(c)
		if err != nil {
			return r, err
		}
		if r.find(c.Name) != nil {
			return r, fmt.Errorf("two S3 servers have the name %s", c.Name)
		}
		r.all = append(r.all, s)
	}
	r.first = r.all[0]
	if r.newBuckets = r.find(cmp.Or(config.NewBuckets, r.first.config.Name)); r.newBuckets == nil {
		return r, fmt.Errorf("no S3 server has the name %s, which is to get new buckets", config.NewBuckets)
	}
	r.nowhere, err = newBackendServer(Config{Backend: &url.URL{Scheme: "http", Host: "nowhere.invalid"}, Key: sigv4.Credentials{AccessKeyID: "none"}, Transport: unroutedTransport{}})
	return r, err
}

// AllBackends returns the configuration of each S3 server, with its name and the logger.
func (c *Config) AllBackends() []Config {
	all := append([]Config{*c}, c.MoreBackends...)
	for n := range all {
		all[n].Name, all[n].Logger = cmp.Or(all[n].Name, iam.MainBackend), c.Logger
	}
	return all
}

// find returns the server with a name, or nil.
func (r *router) find(name string) *backendServer {
	if at := slices.IndexFunc(r.all, func(s *backendServer) bool { return s.config.Name == name }); at >= 0 {
		return r.all[at]
	}
	return nil
}

// route returns the server that a decision is about.
func (r *router) route(d *sidecar.Decision) *backendServer {
	switch p := &d.Placement; {
	case !p.IsNamed, d.Bucket == "":
		return r.first
	case p.Backend == "" && d.Action == "s3:CreateBucket":
		return r.newBuckets
	}
	return cmp.Or(r.find(d.Placement.Backend), r.nowhere)
}

// describeUnrouted returns the client's error for [errUnrouted].
func describeUnrouted(name string) error {
	if name == "" {
		return confine.ErrNoSuchBucket
	}
	return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable,
		fmt.Sprintf("The bucket is at the S3 server %s, which is not configured at this gateway. The operator can add it to the gateway's more_backends.", name))
}

// newBucketQuery returns a query for the owner and the placement of a bucket. It is a CORS preflight, which does not count as a
// client's request.
func newBucketQuery(bucket string) sidecar.Request {
	q := sidecar.FromHTTP(&http.Request{Method: http.MethodOptions, Host: "127.0.0.1", RequestURI: escapePath(bucket, "any")})
	q.SourceRewritten, q.Routes = true, true
	return q
}

// locate returns the current placement of a bucket.
func (g *Gateway) locate(ctx context.Context, bucket string) (sidecar.Placement, error) {
	q := newBucketQuery(bucket)
	var d sidecar.Decision
	g.config.Sidecar.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
	if d.Bucket != bucket {
		return d.Placement, fmt.Errorf("the sidecar did not report the bucket's S3 server: %s", d.Message())
	}
	return d.Placement, nil
}
