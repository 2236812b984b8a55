package bucket

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// exposure is the anonymous access that a bucket allows.
type exposure struct {
	uses   []string // read, write, delete, list or administer
	places []string // the objects and folders; nil for the whole bucket
}

// exposures caches the results of exposureOf by bucket name and policy.
var exposures call.DigestCache[exposure]

func exposureOf(b *iam.Bucket) exposure {
	if b.Policy == "" {
		return exposure{}
	}
	return exposures.Get(b.Name+" "+b.Policy, func() exposure { return findExposure(b) })
}

func findExposure(b *iam.Bucket) (x exposure) {
	document := policy.ParseStored([]byte(b.Policy), policy.Resource)
	if !IsPublic(document) {
		return x
	}
	question, err := access.New("arn:aws:s3:::"+b.Name, b)
	if err != nil {
		return x
	}
	isPartial := true
	for kind, answer := range question.OfEveryone() {
		isPartial = isPartial && answer.Reach != access.All
		if answer.Reach != access.No {
			x.uses = append(x.uses, access.Kind(kind).String())
		}
	}
	if x.uses != nil && isPartial {
		public := *document
		public.Statements = slices.DeleteFunc(slices.Clone(document.Statements), func(s policy.Statement) bool {
			return !IsPublic(&policy.Document{Version: document.Version, Statements: []policy.Statement{s}})
		})
		x.places, _ = entity.PlacesIn(&public, b.Name)
	}
	return x
}
