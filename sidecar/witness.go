package sidecar

import (
	"context"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// Witness returns the value of the X-Doorward-Witness header, which attests to the store's API that a gateway
// forwarded the request. Call it only for allowed requests. The value is empty if the store requires no attestation.
func (a *Authorizer) Witness(ctx context.Context, q *Request) (string, error) {
	if v := a.replica.Current(); v != nil && v.HasBackends && !q.Routes { // such a gateway would pass on a server that its client names
		return "", errOldGateway
	}
	signed := sigv4.Request{Method: q.Method, Target: q.Target, Headers: q.Headers, Body: q.BodyHash}
	claim, err := a.rules.Parse(&signed, iam.At(a.config.Now()))
	if err != nil {
		return "", err
	}
	// Clone the strings: the source may still hold them after ctx is done.
	return a.replica.Witness(ctx, iam.AccessKeyID(strings.Clone(string(claim.AccessKeyID()))), strings.Clone(claim.Signature()))
}

// BucketChanged reports to the store that the S3 server has created a bucket for an access key, or has deleted it (gone).
// Call it for a server's notification, not for an authorization request. The key's account becomes the owner of a new bucket,
// unless another account owns it. It returns once the store has the record. The error is an iam.Error if the store rejects the change.
func (a *Authorizer) BucketChanged(ctx context.Context, bucket string, by iam.AccessKeyID, gone bool) error {
	return a.replica.BucketChanged(ctx, a.backendOr(""), bucket, by, gone)
}

// GatewayProof returns the proof with which the store's API trusts the forwarding headers of a gateway. It is valid for at
// least ten minutes.
func (a *Authorizer) GatewayProof(ctx context.Context) (string, error) {
	return a.replica.Witness(ctx, "", wire.GatewaySubject)
}
