package sidecar

import (
	"errors"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// lookupRegion is the region that clients sign for until they have looked up the bucket's region.
const lookupRegion = "us-east-1"

// Region returns the S3 server's own region.
func (a *Authorizer) Region() string { return a.config.Region }

func (c *Config) lookupRules() *sigv4.Rules {
	rules := c.rules()
	rules.Regions = append(rules.Regions, lookupRegion)
	return rules
}

// parseLookup parses a request again that was rejected for its region, and reports whether it is a GetBucketLocation or
// ListBuckets signed for lookupRegion. AWS and MinIO serve these in every region.
func (i *inquiry) parseLookup(rejected error) bool {
	e, ok := errors.AsType[*sigv4.Error](rejected)
	if !ok || i.request.Method != http.MethodGet || (&Decision{Refusal: e}).Region() == "" {
		return false
	}
	if i.name() != nil || i.result.Operation != s3.OpGetBucketLocation && i.result.Operation != s3.OpListBuckets {
		return false
	}
	return i.authorizer.lookupRules.ParseTo(&i.claim, &i.signed, i.now) == nil
}
