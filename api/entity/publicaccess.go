package entity

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/authz/policy"
)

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
