package gateway

import (
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Record describes a finished request, for logs and metrics.
type Record struct {
	Time      time.Time // when the request started
	Took      time.Duration
	Method    string
	Principal iam.ARN // empty if anonymous or unknown
	AccessKey iam.AccessKeyID
	Account   iam.AccountID // the billed account: the bucket's owner, or the caller's for a denied request; may be empty
	Action    string
	Bucket    string
	Key       string
	Backend   string // the name of the S3 server; empty if the gateway has none for the bucket
	Remote    string
	ID        string // the request ID sent to the client
	Status    int
	Code      iam.Code // set if the gateway itself generated the error response
	Received  int64    // bytes read from the request body
	Sent      int64
	// Refused reports that the request was denied by a policy or a limit.
	Refused bool
	// Broken reports that the connection was aborted before the end of the response.
	Broken bool
	flowed uint64 // bytes of Sent already charged to bandwidth limits
}

// setDecision describes a request by its decision. A DeleteObjects request is allowed if any of its objects is.
func (r *Record) setDecision(d *sidecar.Decision, operation s3.Operation, allowed bool) {
	r.Principal, r.AccessKey, r.Action, r.Bucket, r.Key = d.Principal, d.AccessKey, d.Action, d.Bucket, d.Key
	if operation.Has(s3.StoresCopy) { // the decision names the read of the source
		r.Action = s3.PutObject.Name()
	}
	r.Refused, r.Account = !allowed, d.Account
	if !r.Refused && d.BucketAccount != "" && d.Action != "s3:CreateBucket" { // a bucket being created has no owner yet
		r.Account = d.BucketAccount
	}
}

// finish completes the request's record, adds it to the traffic counters and the logs, and passes it to [Config.Observe].
func (x *exchange) finish() {
	r := &x.record
	r.Time, r.Took, r.Method = x.began, time.Since(x.began), x.in.Method
	r.Remote, r.Backend = x.in.RemoteAddr, x.backend.config.Name
	if x.body != nil {
		r.Received = x.body.read.Load()
		x.body.answered.Store(true)
	}
	if x.downloadFlow != nil {
		x.chargeRemainder()
		r.flowed = x.downloadFlow.moved.Load()
	}
	x.refundQuota()
	x.noteWrite()
	if x.gateway.traffic.add(r) {
		x.gateway.report()
	}
	x.recordEvents()
	x.gateway.config.Observe(r)
}
