package bucket

import (
	"encoding/xml"
	"net/http"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// This file implements S3 Block Public Access. The configuration is stored as the last statement of
// the bucket policy, so it changes atomically with the policy, sidecars and gateways of every release
// enforce it, and the other statements keep their numbers. The owner's policy is the stored policy
// without that statement.

// noPublicAccess is the error code for a bucket without a public access block.
const noPublicAccess iam.Code = "NoSuchPublicAccessBlockConfiguration"

func putPublicAccess(c *call.Call, b Bucket, body []byte) (iam.Command, s3Answer, error) {
	var block PublicAccess
	if err := checkPolicyOwner(c, b); err != nil {
		return nil, s3Answer{}, err
	}
	if err := s3.DecodeXML(body, &block); err != nil {
		return nil, s3Answer{}, iam.Errorf(s3.MalformedXML, "The XML you provided was not well-formed or did not validate against our published schema: %w", err)
	}
	own, _ := OwnPolicy(b.Policy)
	err := SetPolicy(c, &b, own, &block)
	return iam.PutBucket{Bucket: b.Bucket}, s3Answer{}, err
}

func deletePublicAccess(c *call.Call, b Bucket, _ []byte) (iam.Command, s3Answer, error) {
	answer := s3Answer{status: http.StatusNoContent}
	own, block := OwnPolicy(b.Policy)
	if err := checkPolicyOwner(c, b); err != nil || block == nil {
		return nil, answer, err
	}
	err := SetPolicy(c, &b, own, nil)
	return iam.PutBucket{Bucket: b.Bucket}, answer, err
}

func getPublicAccess(c *call.Call, b Bucket, _ []byte) (iam.Command, s3Answer, error) {
	if err := checkPolicyOwner(c, b); err != nil {
		return nil, s3Answer{}, err
	}
	_, block := OwnPolicy(b.Policy)
	if block == nil {
		return nil, s3Answer{}, iam.Errorf(noPublicAccess, "The public access block configuration was not found")
	}
	block.Namespace = "http://s3.amazonaws.com/doc/2006-03-01/"
	text, err := xml.Marshal(block)
	return nil, s3Answer{media: "application/xml", body: append([]byte(xml.Header), text...)}, err
}

// PublicAccess is the public access block of a bucket.
type PublicAccess = publicaccess.Block

// OwnPolicy returns a bucket's policy as its owner wrote it, and its public access block, or nil if there is none.
func OwnPolicy(document string) (own string, block *PublicAccess) {
	return publicaccess.Split(document)
}

// IsPublic reports whether a bucket policy counts as public.
func IsPublic(document *policy.Document) bool { return publicaccess.IsPublic(document) }

// SetPolicy sets a bucket's policy and public access block. An empty own means no policy.
func SetPolicy(c *call.Call, b *Bucket, own string, block *PublicAccess) (err error) {
	b.Policy, err = publicaccess.Join(c.View.Settings(), &b.Bucket, own, block)
	return err
}

// CheckPublic rejects a public policy if public access is blocked.
func CheckPublic(c *call.Call, b *Bucket, document string, block *PublicAccess) error {
	return publicaccess.Check(c.View.Settings(), b.Account, document, block)
}
