package authz

import (
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// The hint [Request.Place] saves less than 2 % on mixed traffic, but 13 % of the time of a decision by one statement.

// query is a request made ready for the indexes: what each of them asks for is
// worked out once.
type query struct {
	request *Request
	context *Context
	// isARN is true for a resource of six segments, the last of which is tail.
	isARN bool
	// bucketHead is true for a bucket or an object, and for all buckets.
	bucketHead bool
	// allBuckets is true for s3:ListAllMyBuckets on "*".
	allBuckets bool
	// bounded is true if the caller has a permissions boundary.
	bounded bool
	// known is true for an action of the table, and action is its position there;
	// of any other actionName is the name in lower case.
	known      bool
	action     uint8
	actionName string
	tail       string
	// slash is where the name of the bucket ends in tail, and the key of an object
	// begins behind it.
	slash int
}

func (q *query) prepare(r *Request) {
	q.request, q.context = r, r.Context
	if q.context == nil {
		q.context = &Context{}
	}
	q.known, q.action = true, r.Place
	if int(r.Place) >= len(policy.S3Actions) || policy.S3Actions[r.Place].Name != r.Action {
		q.nameAction(r.Action)
	}
	if len(r.Resource) < len(bucketARN) || r.Resource[:len(bucketARN)] != bucketARN {
		q.nameResource(r.Resource)
		return
	}
	q.isARN, q.bucketHead, q.tail = true, true, r.Resource[len(bucketARN):]
	if q.slash = strings.IndexByte(q.tail, '/'); q.slash < 0 {
		q.slash = len(q.tail)
	}
}

func (q *query) nameAction(name string) {
	at := actionByName(name)
	if at < 0 {
		q.actionName = lowerASCII(name)
		at = actionByName(q.actionName)
	}
	q.known, q.action = at >= 0, uint8(at)
}

// nameResource is for what is neither a bucket nor an object.
func (q *query) nameResource(resource string) {
	if resource == "*" {
		q.allBuckets = q.known && int(q.action) == listAllMyBucketsBit
		q.isARN, q.bucketHead = q.allBuckets, q.allBuckets
		return
	}
	colons := 0
	for i := range len(resource) {
		if resource[i] != ':' {
			continue
		}
		if colons++; colons == 5 {
			q.isARN, q.tail = true, resource[i+1:]
			return
		}
	}
}

var listAllMyBucketsBit = actionByName(listAllMyBuckets)
