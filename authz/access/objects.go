package access

import (
	"slices"

	"github.com/doorward/doorward/authz"
)

// Objects returns sample objects for the question: one for each class of objects that the policies of the caller and the
// bucket distinguish for an action. It returns false if there may be more classes.
func (q *Question) Objects(who *authz.Identity, action string) (resources []string, complete bool) {
	q.unknown, q.action, q.asked = 0, action, nil
	q.reader.Open = q.isOpen
	q.context.Reset()
	who.Describe(&q.context)
	q.context.SetOwner(q.owner)
	policies := who.Policies
	policies.Resource = q.policy
	own := q.reader.Read(policies).On(q.bucket)
	found := q.samplesFor(own, &authz.Request{Principal: who.Principal, Action: action, ResourceAccount: q.owner, Context: &q.context})
	for _, path := range found.paths {
		resources = append(resources, bucketARN+path)
	}
	// A request can supply any value for a variable in a resource name.
	variable := slices.ContainsFunc(q.asked, func(key string) bool { return q.isOpenFor(action, key) })
	return resources, found.complete && !variable
}
