// Package compat lists the operations and features that each S3 server supports.
package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

// Feature is a set of things that a request can demand of a backend.
type Feature uint16

const (
	Routing       Feature = 1 << iota // the backend distinguishes the operation from others
	Preconditions                     // If-Match and If-None-Match on writes
	SizeAndTime                       // x-amz-if-match-size and the conditions on times
	Appends
	ObjectTags
	BucketTags // in the body of CreateBucket
	ObjectLock
	EventHolds
	SSEC
	SSEKMS
	SSES3
	RuleLimits // sizes and a number of retained versions in a lifecycle rule
	RuleTags   // tags in the filter of a lifecycle rule
	MFADelete
	UnmodifiedSince // If-Unmodified-Since on writes
)

// support states that a backend has features at operations, from a release on.
type support struct {
	features   Feature
	operations []s3.Operation
	release    int
}

func routes(operations ...s3.Operation) support { return honors(Routing, operations...) }

func honors(features Feature, operations ...s3.Operation) support {
	return support{features: features, operations: operations}
}

func (s support) from(release int) support {
	s.release = release
	return s
}

// Set holds the features of each operation. The zero Set has the core operations.
type Set [s3.NumOperations]Feature

func (c *Set) add(release int, supports ...support) {
	for _, s := range supports {
		for _, operation := range s.operations {
			if s.release <= release {
				c[operation] |= s.features
			}
		}
	}
}

// core is the set that every backend supports.
var core = func() (c Set) {
	c.add(0, routes(s3.CoreOperations...))
	return c
}()

// Has reports whether the set has a feature at an operation.
func (c *Set) Has(operation s3.Operation, f Feature) bool {
	return (core[operation]|c[operation])&f != 0
}

// With returns the set together with all that a release of a server is known to support.
func (c Set) With(server Product, release int) Set {
	c.add(release, backends[server]...)
	return c
}

// Union returns the features of both sets.
func (c Set) Union(other *Set) Set {
	for operation := range c {
		c[operation] |= other[operation]
	}
	return c
}

// Declare returns the set that an operator declares by names of operations and groups, and optionally all preconditions.
func Declare(names []string, preconditions bool) (c Set, err error) {
	for _, name := range names {
		if operation, ok := s3.ParseOperation(name); ok {
			c.add(0, routes(operation))
		} else if group, ok := groups[name]; ok {
			c.add(0, group...)
		} else {
			return Set{}, fmt.Errorf("%q is unknown: want an S3 operation, such as PutBucketWebsite, or one of %s",
				name, strings.Join(slices.Sorted(maps.Keys(groups)), ", "))
		}
	}
	if preconditions {
		c.add(0, allPreconditions, allSizeAndTime)
	}
	return c, nil
}

// Group returns the name of the group that declares a feature, empty for preconditions.
func (f Feature) Group() string {
	for name, supports := range groups {
		if slices.ContainsFunc(supports, func(s support) bool { return s.features == f }) {
			return name
		}
	}
	return ""
}
