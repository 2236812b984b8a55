package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Behavior is all that is known about a server. The zero values of the flags are safe for every server.
type Behavior struct {
	ExactKeys       bool // a//b and x/../b are different keys from a/b and b
	Checksums       bool // it accepts S3 checksums in headers and trailers
	VerifiesPayload bool // it compares a body with its signed SHA-256
	Hazards         Hazard
	Suspected       Hazard // those of the hazards that no test has shown
	Supports        Set
}

var behaviors = map[Product]Behavior{
	AmazonS3:     {ExactKeys: true, Checksums: true, VerifiesPayload: true},
	AmazonLike:   {},
	BackblazeB2:  {ExactKeys: true},
	BuiltIn:      {Checksums: true, VerifiesPayload: true},
	Ceph:         {ExactKeys: true, VerifiesPayload: true},
	CloudflareR2: {ExactKeys: true},
	Garage:       {ExactKeys: true, VerifiesPayload: true},
	GoogleCloud:  {ExactKeys: true},
	Middleware:   {},
	MinIO:        {Checksums: true, VerifiesPayload: true},
	SeaweedFS:    {},
	SharedFiles:  {Checksums: true, VerifiesPayload: true},
	Versitygw:    {Checksums: true, VerifiesPayload: true},
	Wasabi:       {ExactKeys: true},
	Unknown:      {},
}

// Products returns every server that the gateway recognizes.
func Products() []Product { return slices.Sorted(maps.Keys(behaviors)) }

// cephChecksums is the first release of Ceph that verifies S3 checksums. Release 19 accepts and ignores them.
const cephChecksums = 20

// Behavior returns what the tables have about a release of the product.
func (p Product) Behavior(release int) Behavior {
	b := behaviors[p]
	b.Checksums = b.Checksums || p == Ceph && release >= cephChecksums
	b.Hazards, b.Supports = profiles[p].hazards, Set{}.With(p, release)
	if !p.HasKnownHazards() {
		b.Hazards |= untested
		b.Suspected = b.Hazards
	}
	if p.IsIdentified() { // at a cloud service, these guards would add a request to uploads, and reject valid listings
		b.Dismiss(CreatesBuckets | ListsOutsidePrefix)
	}
	return b
}

// Confirm adds a hazard that a test has shown.
func (b *Behavior) Confirm(h Hazard) {
	b.Hazards |= h
	b.Suspected &^= h
}

// Dismiss removes a hazard, unless a test has shown it.
func (b *Behavior) Dismiss(h Hazard) { b.Hazards &^= h & b.Suspected }

// IsIdentified reports whether the gateway knows which product the server is.
func (p Product) IsIdentified() bool { return p != Unknown && p != AmazonLike && p != Middleware }

// types are the values of the setting backend_type.
var types = map[string]Product{
	"amazon": AmazonS3, "b2": BackblazeB2, "ceph": Ceph, "garage": Garage, "gcs": GoogleCloud, "minio": MinIO,
	"other": Unknown, "r2": CloudflareR2, "seaweedfs": SeaweedFS, "versitygw": Versitygw, "wasabi": Wasabi,
}

// ParseType returns the product that an operator declares, or "" for an empty name.
func ParseType(name string) (Product, error) {
	if p, known := types[name]; known || name == "" {
		return p, nil
	}
	return "", fmt.Errorf("%q is unknown: want one of %s", name, strings.Join(slices.Sorted(maps.Keys(types)), ", "))
}
