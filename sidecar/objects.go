package sidecar

import (
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Objects returns the resources to pass to [Inspection.Ask] when an S3 server names only the bucket for an object action:
// one representative object for each class of objects that the policies distinguish. The action is allowed if it is allowed
// on all of them. complete is false if the classes cannot be determined. Any other resource is returned unchanged.
func (n Inspection) Objects(action, resource string) (resources []string, complete bool) {
	if name, key := bucketAndKey(resource); name == "" || name == "*" || key != "" || !isObjectAction(action) {
		return []string{resource}, true
	}
	return n.ObjectsBelow(action, resource)
}

// ObjectsBelow is like Objects for all objects in a bucket or, if resource ends in a slash, for all keys with that prefix.
func (n Inspection) ObjectsBelow(action, resource string) (resources []string, complete bool) {
	resources, complete = n.i.sampleObjects(action, resource, n.i.statedResource(action, resource).owner)
	if _, key := bucketAndKey(resource); key == "" || strings.HasSuffix(key, "/") {
		n.i.samples = samplePaths{resource, resources}
	}
	return resources, complete
}

// sampleObjects returns the objects of [Inspection.ObjectsBelow], by the caller's policies and the store's bucket policy.
func (i *inquiry) sampleObjects(action, resource string, owner iam.AccountID) (resources []string, complete bool) {
	name, _ := bucketAndKey(resource)
	q, err := access.New(resource, &iam.Bucket{Name: name, Account: owner, Policy: i.recorded(name).Policy})
	if err != nil || i.who == nil {
		return nil, false
	}
	return q.Objects(&i.who.identity, action)
}

func isObjectAction(action string) bool {
	known := &policy.S3Actions[authz.PlaceOf(action)]
	return known.Level == policy.OnObject && strings.EqualFold(known.Name, action)
}
