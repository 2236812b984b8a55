package sidecar

import (
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/sidecar/replica"
)

// prepared has the caches that are derived from the records. Each snapshot begins with empty ones.
type prepared struct {
	callers *callers
	buckets *bucketPolicies
}

func (c *Config) prepare(floor iam.Index) replica.Prepared {
	return &prepared{newCallers(floor, c.Callers), newBucketPolicies(c)}
}

// Retire implements [replica.Prepared].
func (p *prepared) Retire(index iam.Index, c *iam.Change) {
	p.callers.Retire(index, c)
	if table, _, name := state.KeyOf(*c); table == iam.TableBuckets {
		p.buckets.release(name)
	}
}

func callersOf(v *replica.View) *callers { return v.Prepared.(*prepared).callers }

func bucketPoliciesOf(v *replica.View) *bucketPolicies { return v.Prepared.(*prepared).buckets }
