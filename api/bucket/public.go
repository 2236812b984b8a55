package bucket

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// publicUses caches the results of publicTo by bucket name and policy.
var publicUses call.DigestCache[[]string]

// publicTo returns the kinds of anonymous access that a bucket allows: read, write, delete, list or administer.
func publicTo(b *iam.Bucket) []string {
	if b.Policy == "" {
		return nil
	}
	return publicUses.Get(b.Name+" "+b.Policy, func() []string { return findPublic(b) })
}

func findPublic(b *iam.Bucket) (uses []string) {
	if !IsPublic(policy.ParseStored([]byte(b.Policy), policy.Resource)) {
		return nil
	}
	question, err := access.New("arn:aws:s3:::"+b.Name, b)
	if err != nil {
		return nil
	}
	for kind, x := range question.OfEveryone() {
		if x.Reach != access.No {
			uses = append(uses, access.Kind(kind).String())
		}
	}
	return uses
}
