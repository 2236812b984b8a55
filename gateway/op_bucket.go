package gateway

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/sidecar"
)

// bucketCalls are the operations that read or change the store's record of a bucket, by their required action.
var bucketCalls = map[string]func(*exchange) error{
	"s3:CreateBucket": (*exchange).createBucket, "s3:DeleteBucket": (*exchange).deleteBucket,
	"s3:PutBucketPolicy": (*exchange).putBucketPolicy, "s3:DeleteBucketPolicy": (*exchange).proxyToStore,
	"s3:GetBucketPolicy": (*exchange).proxyToStore, "s3:GetBucketPolicyStatus": (*exchange).proxyToStore,
	"s3:PutBucketPublicAccessBlock": (*exchange).putBucketPolicy, "s3:GetBucketPublicAccessBlock": (*exchange).proxyToStore,
}

// ownCalls are the operations whose response the gateway rewrites.
var ownCalls = map[string]func(*exchange) error{
	"s3:ListAllMyBuckets": (*exchange).listBuckets, "s3:GetBucketLocation": (*exchange).serveLocation,
}

// bucketCall returns the handler from [ownCalls] or [bucketCalls], or nil for other operations.
func (x *exchange) bucketCall() func(*exchange) error {
	if x.decision.Key != "" {
		return nil
	}
	if call := ownCalls[x.decision.Action]; call != nil || x.gateway.config.Store == nil {
		return call
	}
	return bucketCalls[x.decision.Action]
}

// proxyToStore sends the request to the store and relays the response.
func (x *exchange) proxyToStore() error {
	if _, err := x.readDocument(); err != nil {
		return err
	}
	response, err := x.sendToStore("")
	if err != nil {
		return err
	}
	return x.relayResponse(response)
}

// createBucket creates the record before the server's bucket, which reserves the name, and rolls the record back if
// the server does not create the bucket; see package api/bucket.
func (x *exchange) createBucket() error {
	if _, err := x.readDocument(); err != nil {
		return err
	}
	if err := x.checkNameUnused(); err != nil {
		return err
	}
	if err := x.translateRegion(); err != nil {
		return err
	}
	switch exists, err := x.bucketExists(); {
	case err != nil:
		return err
	case exists && x.decision.Placement == sidecar.Placement{IsNamed: true}:
		return errNameInUse
	case exists:
		return x.createExistingBucket()
	}
	if err := x.fetchWitness(); err != nil {
		return err
	}
	response, err := x.sendToStore("")
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return x.relayResponse(response)
	}
	response.Body.Close()
	response, err = x.forwardRequest()
	if err == nil && response.StatusCode < 300 {
		return x.relayResponse(x.confirmRecord(response))
	}
	undone := x.rollBackRecord()
	x.outcomeUnknown = x.outcomeUnknown || !undone
	if e, is := errors.AsType[*sigv4.Error](err); is && e.Status >= 500 && !undone {
		return newS3Error(e.Code, e.Status, "The request was applied in part (the bucket's name is reserved). "+e.Message)
	}
	if err != nil {
		return err
	}
	if !undone {
		response.Header.Del("Retry-After")
	}
	return x.relayResponse(response)
}

// confirmRecord restores the record of a new bucket, if a concurrent DeleteBucket has removed it. A denial replaces the response, as when
// another account has taken the name meanwhile. A failure of the store is no error, because the record is almost always there.
func (x *exchange) confirmRecord(created *http.Response) *http.Response {
	x.in = x.in.WithContext(context.WithoutCancel(x.in.Context())) // the bucket exists, even if the client leaves
	response, err := x.sendToStore("created")
	if err != nil {
		return created
	}
	if response.StatusCode == http.StatusConflict || response.StatusCode == http.StatusForbidden {
		created.Body.Close()
		return response
	}
	response.Body.Close()
	return created
}

// createExistingBucket changes nothing. Clients such as rclone send it before each upload, so the gateway itself responds to the
// bucket's owner if the store does not.
func (x *exchange) createExistingBucket() error {
	response, err := x.sendToStore("exists")
	x.outcomeUnknown = false
	isOwner := x.decision.Account != "" && x.decision.Account == x.decision.BucketAccount
	switch {
	case err != nil && !isOwner:
		return errStoreUnreachable
	case err != nil:
	case response.StatusCode < http.StatusInternalServerError || !isOwner:
		return x.relayResponse(response)
	default:
		response.Body.Close()
	}
	const owned = xml.Header + "<Error><Code>BucketAlreadyOwnedByYou</Code>" +
		"<Message>Your previous request to create the named bucket succeeded and you already own it.</Message></Error>"
	return x.relayResponse(&http.Response{
		StatusCode: http.StatusConflict, Header: http.Header{"Content-Type": {"application/xml"}},
		Body: io.NopCloser(strings.NewReader(owned)), ContentLength: int64(len(owned)),
	})
}

// rollBackRecord deletes the record of a bucket that the server has not created, and reports whether the store confirmed that.
func (x *exchange) rollBackRecord() bool {
	exists, err := x.bucketExists()
	if err != nil {
		return false
	}
	state := "refused"
	if exists { // the server may have created it despite its error
		state = "created"
	}
	response, err := x.sendToStore(state)
	if err != nil {
		return false
	}
	response.Body.Close()
	return !exists && response.StatusCode < 300
}

// bucketExists reports whether the server has the bucket.
func (x *exchange) bucketExists() (bool, error) {
	return confine.BucketExists(x.queries(), x.decision.Bucket)
}

// errRecordRemains has status 500, which clients retry too, because the Retry-After of a 503 means that nothing was changed.
var errRecordRemains = newS3Error(sigv4.InternalError, http.StatusInternalServerError,
	"The request was applied in part (the bucket was deleted). The store did not confirm the deletion of its owner and policy. Repeat the request to finish it.")

// deleteBucket deletes the server's bucket, and then the record. It obtains the witness first, so that a failure to
// obtain it deletes nothing.
func (x *exchange) deleteBucket() error {
	if err := x.fetchWitness(); err != nil {
		return err
	}
	if err := x.guard.AbortUploads(); err != nil {
		return err
	}
	deleted, err := x.forwardRequest()
	if err != nil {
		return err
	}
	if deleted.StatusCode >= 300 && deleted.StatusCode != http.StatusNotFound {
		return x.relayResponse(deleted)
	}
	told, err := x.deleteRecord(deleted.StatusCode == http.StatusNotFound)
	if deleted.StatusCode < 300 && (err != nil || told.StatusCode >= 500) {
		if err == nil {
			told.Body.Close()
		}
		err = errRecordRemains
	}
	if err != nil {
		deleted.Body.Close()
		return err
	}
	if told.StatusCode >= 300 {
		deleted.Body.Close()
		return x.relayResponse(told)
	}
	told.Body.Close()
	return x.relayResponse(deleted)
}

// deleteRecord deletes the record of a bucket, unless the bucket was created again; see package api/bucket.
func (x *exchange) deleteRecord(wasMissing bool) (*http.Response, error) {
	state := "deleted"
	if wasMissing {
		state = "missing"
	}
	response, err := x.sendToStore(state)
	if err != nil || response.StatusCode != http.StatusAccepted {
		return response, err
	}
	exists, err := x.bucketExists()
	if err == nil && exists {
		return response, nil
	}
	response.Body.Close()
	if err != nil {
		return nil, err
	}
	return x.sendToStore("absent")
}

// putBucketPolicy stores the policy or public access block of a bucket, if the bucket exists on the server.
func (x *exchange) putBucketPolicy() error {
	exists, err := x.bucketExists()
	if err == nil && !exists {
		err = confine.ErrNoSuchBucket
	}
	if err != nil {
		return err
	}
	return x.proxyToStore()
}
