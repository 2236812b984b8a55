package bucket

import (
	"encoding/xml"
	"net/http"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// This file implements S3 Block Public Access. The configuration is stored as the last statement of
// the bucket policy, so it changes atomically with the policy, sidecars and gateways of every release
// enforce it, and the other statements keep their numbers. The owner's policy is the stored policy
// without that statement.

// noPublicAccess is the error code for a bucket without a public access block.
const noPublicAccess iam.Code = "NoSuchPublicAccessBlockConfiguration"

func putPublicAccess(c *call.Call, b entity.Bucket, body []byte) (iam.Command, s3Answer, error) {
	var block entity.PublicAccess
	if err := checkPolicyOwner(c, b); err != nil {
		return nil, s3Answer{}, err
	}
	if err := xml.Unmarshal(body, &block); err != nil {
		return nil, s3Answer{}, iam.Errorf(s3.MalformedXML, "The XML you provided was not well-formed or did not validate against our published schema: %w", err)
	}
	own, _ := entity.OwnPolicy(b.Policy)
	err := entity.SetPolicy(c, &b, own, &block)
	return iam.PutBucket{Bucket: b.Bucket}, s3Answer{}, err
}

func deletePublicAccess(c *call.Call, b entity.Bucket, _ []byte) (iam.Command, s3Answer, error) {
	answer := s3Answer{status: http.StatusNoContent}
	own, block := entity.OwnPolicy(b.Policy)
	if err := checkPolicyOwner(c, b); err != nil || block == nil {
		return nil, answer, err
	}
	err := entity.SetPolicy(c, &b, own, nil)
	return iam.PutBucket{Bucket: b.Bucket}, answer, err
}

func getPublicAccess(c *call.Call, b entity.Bucket, _ []byte) (iam.Command, s3Answer, error) {
	if err := checkPolicyOwner(c, b); err != nil {
		return nil, s3Answer{}, err
	}
	_, block := entity.OwnPolicy(b.Policy)
	if block == nil {
		return nil, s3Answer{}, iam.Errorf(noPublicAccess, "The public access block configuration was not found")
	}
	block.Namespace = "http://s3.amazonaws.com/doc/2006-03-01/"
	text, err := xml.Marshal(block)
	return nil, s3Answer{media: "application/xml", body: append([]byte(xml.Header), text...)}, err
}
