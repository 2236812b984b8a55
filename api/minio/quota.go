package minio

import (
	"errors"

	"github.com/doorward/doorward/iam"
)

// bucketQuota is the quota format of MinIO's clients. Older clients use only the field quota.
type bucketQuota struct {
	Quota    uint64 `json:"quota"`
	Size     uint64 `json:"size"`
	Rate     uint64 `json:"rate"`
	Requests uint64 `json:"requests"`
	Type     string `json:"quotatype,omitempty"`
}

// bucketLimits are a bucket's limits in the format of /v1.
type bucketLimits map[string]uint64

func (r *Request) bucketLimits() (bucketLimits, error) {
	var bucket struct {
		Limits bucketLimits `json:"limits"`
	}
	err := r.V1("GET /v1/buckets/{name}", r.bucket(), nil, &bucket)
	if errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) { // the bucket has no record
		err = nil
	}
	if bucket.Limits == nil {
		bucket.Limits = bucketLimits{}
	}
	return bucket.Limits, err
}

func (r *Request) bucket() Parameters { return Parameters{"Bucket": r.Query.Get("bucket")} }

// setBucketQuota sets a bucket's storage quota; 0 removes it.
func setBucketQuota(r *Request) (any, error) {
	var in bucketQuota
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if in.Type != "" && in.Type != "hard" {
		return nil, iam.Errorf(badJSON, "The quota type is %q; it must be hard.", in.Type)
	}
	limits, err := r.bucketLimits()
	if err != nil {
		return nil, err
	}
	if in.Rate != 0 || in.Requests != 0 && in.Requests != limits["requests_per_second"] {
		return nil, iam.Errorf(notImplemented, "A quota limits only the size of a bucket. Use `doorward bucket limit` for requests and bytes per second.")
	}
	limits["storage_bytes"] = max(in.Quota, in.Size)
	return nil, r.V1("PUT /v1/buckets/{name}/limits", r.bucket(), limits, nil)
}

func getBucketQuota(r *Request) (any, error) {
	limits, err := r.bucketLimits()
	answer := bucketQuota{Quota: limits["storage_bytes"], Size: limits["storage_bytes"], Requests: limits["requests_per_second"]}
	if answer.Size > 0 {
		answer.Type = "hard"
	}
	return answer, err
}
