package sidecar

import (
	"cmp"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/cache"
)

// defaultBucketPolicyBytes holds about 10,000 policies of ten statements.
const defaultBucketPolicyBytes = 128 << 20

// bucketPolicies caches compiled bucket policies; see DESIGN.md.
type bucketPolicies struct {
	seed      cache.Seed
	compiled  *cache.Cache[*authz.BucketPolicy]
	onCompile func() // may be nil

	// Only the cache's builds use these, one at a time.
	compiler  *authz.Compiler
	remaining int // of compilerBytes
}

func newBucketPolicies(c *Config) *bucketPolicies {
	return &bucketPolicies{
		seed:      cache.NewSeed(),
		compiled:  cache.New[*authz.BucketPolicy](cmp.Or(c.BucketPolicyBytes, defaultBucketPolicyBytes)),
		onCompile: c.Events.BucketPolicyCompiled,
	}
}

// findStored returns the policy of a bucket's record. A hit does not read the text: the cache shares it with the record, and Go
// compares the addresses of two strings first.
func (p *bucketPolicies) findStored(record *iam.Bucket) *authz.BucketPolicy {
	hash := p.seed.Hash(record.Name)
	if policy, ok := p.compiled.Get(hash, record.Policy); ok {
		return policy
	}
	return p.compiled.Add(hash, record.Policy, p.compile)
}

// findStated returns a policy that an S3 server has sent, and does not retain document. It hashes the text, because two servers can
// have different policies for one bucket name.
func (p *bucketPolicies) findStated(document string) *authz.BucketPolicy {
	hash := p.seed.Hash(document)
	if policy, ok := p.compiled.Get(hash, document); ok {
		return policy
	}
	return p.compiled.Add(hash, strings.Clone(document), p.compile)
}

// release frees the policy of a bucket whose record has changed.
func (p *bucketPolicies) release(name string) { p.compiled.Delete(p.seed.Hash(name)) }

// compilerBytes is how much text one compiler processes. Its policies share their actions and conditions, so decisions wait less for
// memory. But it also retains the texts of evicted policies, outside the budget.
const compilerBytes = 256 << 10

func (p *bucketPolicies) compile(document string) *authz.BucketPolicy {
	if p.onCompile != nil {
		p.onCompile()
	}
	if p.remaining <= 0 {
		p.compiler, p.remaining = authz.NewCompiler(), compilerBytes
	}
	p.remaining -= len(document)
	return p.compiler.Bucket(authz.Policy{Name: "bucket policy", Document: document})
}
