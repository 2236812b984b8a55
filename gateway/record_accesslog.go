package gateway

import (
	"cmp"
	"net/http"

	"github.com/doorward/doorward/gateway/accesslog"
)

// newAccessLog returns a log that stores its events on the S3 server, with the gateway's own key.
func (g *Gateway) newAccessLog() *accesslog.Log {
	c := &g.config
	return accesslog.New(c.AccessLog, &accesslog.Bucket{
		Name: c.AccessLog.Bucket, Region: c.Region, Authorize: c.Sidecar.AuthorizeObjects, NewRequest: g.first.newBackendRequest, Send: g.sendToLogBucket,
	}, c.Logger)
}

// sendToLogBucket sends a request of the access log to the server of its bucket, or to the first if the gateway does not have that
// server. While the bucket is frozen, writes fail, and the log retains their events.
func (g *Gateway) sendToLogBucket(r *http.Request) (*http.Response, error) {
	bucket, isRead := g.config.AccessLog.Bucket, r.Method == http.MethodGet
	p, err := g.locate(r.Context(), bucket)
	if err != nil && len(g.all) > 1 {
		return nil, err
	}
	if p.Frozen && !isRead {
		return nil, errMoved
	}
	s := cmp.Or(g.find(p.Backend), g.first)
	r.URL.Scheme, r.URL.Host, r.Host = s.config.Backend.Scheme, s.config.Backend.Host, s.config.Backend.Host
	response, err := s.signAndSend(r)
	if err == nil && !isRead && p.Backend != "" && g.checkStillWritable(r.Context(), bucket, p.Backend) != nil {
		response.Body.Close()
		return nil, errMoved
	}
	return response, err
}

// AccessLog returns the gateway's access log, which [Gateway.Run] runs.
func (g *Gateway) AccessLog() *accesslog.Log { return g.accessLog }

// recordEvents adds a finished request to the access log and the request log.
func (x *exchange) recordEvents() {
	r := &x.record
	finished := accesslog.Request{
		In: x.in, Out: x.out, Question: &x.authzRequest, Decision: &x.decision, IsForm: x.form != nil, IsLink: x.isLink, FormSize: x.formSize, Response: x.backendHeader,
		Began: r.Time, Took: r.Took, ID: r.ID, Status: r.Status, Code: r.Code, Received: r.Received, Sent: r.Sent, Denied: r.Refused, Broken: r.Broken,
		FileDenial: x.backend.fileSystemDenial(x.backendHeader), Reservation: x.logReservation,
	}
	for _, o := range x.listed {
		one := accesslog.Object{Key: o.Key}
		if o.Denial != nil {
			one.Denial = o.Denial.Code
		}
		finished.Objects = append(finished.Objects, one)
	}
	x.gateway.accessLog.Record(&finished)
}

// DroppedEvents returns the number of events that the access log has dropped because its buffer was full.
func (g *Gateway) DroppedEvents() uint64 { return g.accessLog.Dropped() }
