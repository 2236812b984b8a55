// Package bucket implements the calls for the records of buckets: those under /v1, and the S3 bucket operations that a gateway
// forwards to the store.
//
// The store's record of a bucket holds its name, the owning account and the bucket policy.
// A bucket without a record belongs to the store's first account. A gateway has no permission
// to change records. It forwards its clients' requests to the store exactly as they were signed,
// including Host, and the store verifies the signature and the permission itself. This applies
// to CreateBucket, DeleteBucket, PutBucketPolicy, GetBucketPolicy, DeleteBucketPolicy,
// GetBucketPolicyStatus and the public access block operations. The headers that the gateway
// adds are not signed:
//
//   - X-Forwarded-For and X-Forwarded-Proto carry the client's address and protocol. They are
//     honored if the gateway's own address is in the setting trusted_proxies.
//   - X-Doorward-Bucket reports, with CreateBucket and DeleteBucket, the bucket's state on the S3 server.
//   - X-Doorward-Decided is the index of the state on which the gateway has allowed the request.
//   - X-Doorward-Attempt is equal in the steps of one request, and differs between requests.
//   - X-Doorward-Witness attests that a cluster member forwarded the request. The gateway's sidecar
//     obtains it from a node for the request's signature (witness.go). Without it, CreateBucket and
//     DeleteBucket change no record, unless the caller is allowed to assign the bucket.
//
// Responses use the S3 format. The gateway returns a non-2xx response to the client unchanged and does not
// forward the request to the S3 server. X-Doorward-Index is the index that a sidecar must reach to see the change.
//
// CreateBucket: check whether the S3 server has the bucket (HEAD).
//
//  1. If it does, send the request with "X-Doorward-Bucket: exists". The response is
//     BucketAlreadyOwnedByYou or BucketAlreadyExists, and nothing changes. If the store is unavailable,
//     the gateway responds to the owning account itself.
//  2. If not, send the request without that header. 200 means that the record exists. Create the
//     bucket. The request is idempotent: a retry after a lost response gets the same response.
//  3. If the S3 server rejects the request and still does not have the bucket, roll back: send the same
//     signed request with "X-Doorward-Bucket: refused". This removes the record if that same request
//     created it and it has no policy yet; otherwise nothing changes. The rollback is possible until
//     the signature expires, after 15 minutes.
//  4. If the S3 server has the bucket now, send the request with "X-Doorward-Bucket: created". This
//     restores a record that a concurrent DeleteBucket has removed or marked. Usually it changes nothing.
//
// A gateway that stops between steps 2 and 3 leaves a record without a bucket. The owning
// account can still create or delete the bucket as usual.
//
// DeleteBucket: delete the bucket on the S3 server first.
//
//  1. If it was deleted or did not exist, forward the request with "X-Doorward-Bucket: deleted" or "missing".
//     The store deletes the bucket's links and approvers, and denies its pending access requests.
//     It also removes the record and the policy, if the bucket was
//     deleted and its record is older than the decision.
//  2. Otherwise a CreateBucket may be in progress. The store marks the record, in place of the request
//     that created it, and responds with 202.
//  3. After 202, check whether the S3 server has the bucket. If not, send the request with
//     "X-Doorward-Bucket: absent". The store removes the record if it still has the mark.
//
// So a new bucket retains its record: the deletion finds a bucket that was created before its step 3, and
// the creation's step 4 removes the mark for one that was created later.
//
// ListBuckets: only while an S3 server does not respond, forward the request with X-Doorward-Witness, and with
// the server's name in X-Doorward-Backend. Filter the response as if it were the server's.
//
// PutBucketPolicy: check that the S3 server has the bucket, then forward the request. A client
// that leaves the body unsigned (UNSIGNED-PAYLOAD) trusts the gateway with the text of the policy.
package bucket
