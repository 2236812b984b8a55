package gateway

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/sidecar/protocol"
)

// identifyOperation returns the S3 operation that the backend gets for an authorized request. A browser form becomes a PutObject.
func (x *exchange) identifyOperation() s3.Operation {
	d := &x.decision
	switch {
	case len(x.listed) > 0:
		return s3.OpDeleteObjects
	case x.form != nil:
		return s3.OpPutObject
	}
	return s3.Identify(x.in.Method, d.Bucket, d.Key, x.in.URL.RawQuery, d.CopySource != "")
}

// refundQuota releases the quota usage of a failed write. If the server may have stored the data, it counts until the
// next scan.
func (x *exchange) refundQuota() {
	r := &x.record
	failed := r.Status >= 400 && !x.outcomeUnknown || r.Status == 0 && x.body != nil && !x.body.whole.Load()
	if !x.quotaCharged || !failed || !x.operation.Has(s3.Stores) {
		return
	}
	s := protocol.Stored{Bucket: x.decision.Bucket, Failed: true, Bytes: x.copied, Age: uint32(time.Since(x.began).Milliseconds())}
	if x.operation.Has(s3.StoresBody) {
		s.Bytes = declaredSize(x.in)
	}
	if x.operation.Has(s3.StoresObject) {
		s.Objects = 1
	}
	_, _ = x.gateway.config.Sidecar.Stored(context.WithoutCancel(x.in.Context()), []protocol.Stored{s}) // on failure, it counts until the next scan
}

// declaredSize returns the content length that an upload declares.
func declaredSize(r *http.Request) uint64 {
	if strings.HasPrefix(r.Header.Get(contentSum), "STREAMING-") {
		size, _ := strconv.ParseUint(r.Header.Get("X-Amz-Decoded-Content-Length"), 10, 63)
		return size
	}
	return uint64(max(0, r.ContentLength))
}
