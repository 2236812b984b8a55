package gateway

import (
	"net/http"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
)

// newAccessLog returns a log that stores its events on the S3 server, with the gateway's own key.
func (g *Gateway) newAccessLog() *accesslog.Log {
	c := &g.config
	return accesslog.New(c.AccessLog, &accesslog.Bucket{
		Name: c.AccessLog.Bucket, Region: c.Region, Authorize: c.Sidecar.AuthorizeObjects, NewRequest: g.newBackendRequest,
		Send: func(r *http.Request) (*http.Response, error) {
			if err := g.signer.Sign(r, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
				return nil, err
			}
			return c.Transport.RoundTrip(r)
		},
	}, c.Logger)
}

// AccessLog returns the gateway's access log, which [Gateway.Run] runs.
func (g *Gateway) AccessLog() *accesslog.Log { return g.accessLog }

// recordEvents adds a finished request to the access log and the request log.
func (x *exchange) recordEvents() {
	r := &x.record
	finished := accesslog.Request{
		In: x.in, Out: x.out, Question: &x.authzRequest, Decision: &x.decision, IsForm: x.form != nil, Response: x.backendHeader,
		Began: r.Time, Took: r.Took, ID: r.ID, Status: r.Status, Code: r.Code, Received: r.Received, Sent: r.Sent, Denied: r.Refused, Broken: r.Broken,
	}
	for _, o := range x.listed {
		one := accesslog.Object{Key: o.key}
		if o.denial != nil {
			one.Denial = o.denial.Code
		}
		finished.Objects = append(finished.Objects, one)
	}
	x.gateway.accessLog.Record(&finished)
}
