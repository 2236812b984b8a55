package gateway

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// A client chooses when its body ends, and thus when the S3 server acts on a decision. It also chooses how long a download takes.
// This file keeps a request from outlasting a revocation in these ways.

const (
	// slowRequest is the age of a request from which its decision is repeated or confirmed.
	slowRequest = 100 * time.Millisecond
	// The confirmation of an upload outlasts a restart of the sidecar: it is tried at each confirmRetry, for confirmTimeout.
	confirmTimeout = 10 * time.Second
	confirmRetry   = 250 * time.Millisecond
)

var (
	errOwnerChanged = newS3Error(iam.AccessDenied, http.StatusForbidden, "The bucket was deleted or assigned to another account during the upload.")
	errUnconfirmed  = newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The authorization of the upload could not be confirmed. Please try again.")
)

func (x *exchange) isSlow() bool { return time.Since(x.began) >= slowRequest }

// reauthorize buffers a body that is not object content, because the server may act on a part of it. It repeats the decision if the
// request has waited long for that body, or for a rate limit.
func (x *exchange) reauthorize() error {
	if x.body == nil && !x.decision.Limited || x.operation.Has(s3.StoresBody) || !x.isAllowed() {
		return nil
	}
	if x.body != nil {
		if err := x.bufferBody(); err != nil {
			return err
		}
	}
	if !x.isSlow() {
		return nil
	}
	first := x.decision
	x.authzRequest.Facts, x.listed = nil, nil
	x.decide()
	if x.decision.Action == "" && x.decision.Refusal != nil { // this decision lacks the caller, whom the logs need
		denial := newDenialError(&x.decision)
		x.decision = first
		x.routeDecision()
		x.record.setDecision(&x.decision, x.operation, false)
		return denial
	}
	if _, err := x.supplyAllFacts(); err != nil {
		return err
	}
	return x.enforceDecision()
}

// confirmUpload rejects a slow upload if its credential was revoked, or its bucket has another owner. It does not repeat the
// decision, because an upload may outlast its signature, session, grant or secret. It runs in the transport's goroutine too.
func (x *exchange) confirmUpload() error {
	if !x.isSlow() {
		return nil
	}
	return x.confirm(x.in.Context())
}

// confirm returns an error if the request's credential was revoked, or else if its bucket has another owner.
func (x *exchange) confirm(ctx context.Context) error {
	first := &x.decision
	credential := first.Provenance.Unpack()
	credential.Account, credential.AccessKey = string(first.Account), string(first.AccessKey)
	q := newBucketQuery(first.Bucket)
	q.MinIndex, q.Running = first.Index, credential.Pack()
	for began := time.Now(); time.Since(began) < confirmTimeout; {
		var d sidecar.Decision
		x.gateway.config.Sidecar.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
		switch {
		case d.Code() == sigv4.InvalidAccessKeyID:
			return newS3Error(iam.AccessDenied, http.StatusForbidden, d.Message())
		case d.Bucket != first.Bucket: // the sidecar is unavailable
		case d.BucketAccount != first.BucketAccount:
			return errOwnerChanged
		default:
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(confirmRetry):
		}
	}
	return errUnconfirmed
}

// findRevocation returns the client's error if the request's credential is known to be revoked.
func (x *exchange) findRevocation(ctx context.Context) *sigv4.Error {
	if e, ok := errors.AsType[*sigv4.Error](x.confirm(ctx)); ok && e.Code == iam.AccessDenied && e != errOwnerChanged {
		return e
	}
	return nil
}

// downloadInterval is the time between two confirmations of a running download, or of a stalled upload.
const downloadInterval = 5 * time.Second

// watchDownload breaks the response once its credential is revoked. An unavailable sidecar breaks nothing.
func (x *exchange) watchDownload() (stop func()) {
	ctx, cancel := context.WithCancel(x.in.Context())
	done := make(chan struct{})
	timer := time.AfterFunc(downloadInterval, func() {
		defer close(done)
		for ctx.Err() == nil {
			if x.findRevocation(ctx) != nil {
				_ = http.NewResponseController(x.out).SetWriteDeadline(time.Unix(1, 0)) // also fails a blocked write or splice
				return
			}
			select {
			case <-ctx.Done():
			case <-time.After(downloadInterval):
			}
		}
	})
	return func() {
		cancel()
		if !timer.Stop() {
			<-done
		}
	}
}

// rejectUpload records an error of [exchange.confirmUpload], and returns it.
func (x *exchange) rejectUpload(err error) error {
	if e, ok := err.(*sigv4.Error); ok && e.Code == iam.AccessDenied {
		x.record.setDecision(&x.decision, x.operation, false)
	}
	return err
}
