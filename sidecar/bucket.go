package sidecar

import (
	"cmp"
	"context"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// bucket is what counts of a bucket in a decision: each bucket's own policy decides about
// its own objects.
type bucket struct {
	name   string
	owner  iam.AccountID       // never empty
	policy *authz.BucketPolicy // nil if there is none
	// open says that the S3 server keeps policies and did not give this one. Then nothing
	// is allowed.
	open bool
	// logsReads is the store's setting for the access log. It decides nothing.
	logsReads bool
}

// newBucket returns a bucket that is about to be made: the caller's account will own it, even if
// another has the name.
func (i *inquiry) newBucket(name string, owner iam.AccountID, document string) bucket {
	return bucket{name: name, owner: cmp.Or(owner, i.callersAccount()), policy: i.compiled(document)}
}

// noBucket stands for what belongs to the caller's own account, such as its sessions.
func (i *inquiry) noBucket() bucket { return bucket{owner: i.callersAccount()} }

// bucketList stands for the list of buckets that the caller gets. A proxy cannot filter it.
func (i *inquiry) bucketList() bucket {
	if i.authorizer.config.HideBuckets || i.request != nil && i.request.BodyUnseen {
		return bucket{owner: i.view.Account}
	}
	return i.noBucket()
}

func (i *inquiry) callersAccount() iam.AccountID {
	if i.who == nil {
		return i.view.Account
	}
	return i.who.identity.Principal.Account
}

// requestBucket returns one of the buckets that the request needs something of.
func (i *inquiry) requestBucket(name string) bucket {
	q := i.request
	if name == i.result.Bucket {
		return i.bucketOf(name, q.BucketAccount, q.BucketPolicy, q.Buckets)
	}
	return i.otherBucket(name, q.client, q.Buckets)
}

// bucketOf returns the bucket that a question is about: what the S3 server says of it, else
// what the store has.
func (i *inquiry) bucketOf(name string, owner iam.AccountID, document string, stated []protocol.Bucket) bucket {
	if name == "" {
		return i.bucketList()
	}
	if len(stated) > 0 {
		if b, ok := i.statedBucket(name, stated); ok {
			return b
		}
	}
	record := i.recorded(name)
	if owner == "" {
		if owner = record.Account; owner == "" {
			owner = i.view.Account
		}
	}
	if document == "" && record.Policy != "" {
		return bucket{name: name, owner: owner, policy: bucketPoliciesOf(i.view).findStored(record), logsReads: record.LogsReadsSince != 0}
	}
	return bucket{name: name, owner: owner, policy: i.compiled(document), logsReads: record.LogsReadsSince != 0}
}

var noRecord iam.Bucket

// recorded returns what the store has of a bucket.
func (i *inquiry) recorded(name string) *iam.Bucket {
	if i.view.Buckets > 0 {
		if record, ok := i.view.Bucket(name); ok {
			return record
		}
	}
	return &noRecord
}

// ownerOf returns whose a bucket is for the store. One without a record belongs to the store's
// first account.
func (i *inquiry) ownerOf(name string) iam.AccountID {
	return cmp.Or(i.recorded(name).Account, i.view.Account)
}

// otherBucket returns a further one, of which the S3 server has to say something if it ever
// did of any.
func (i *inquiry) otherBucket(name string, client *keeper, stated []protocol.Bucket) bucket {
	if b, ok := i.statedBucket(name, stated); ok {
		return b
	}
	if i.authorizer.keeperOf(client).known.Load() {
		return bucket{name: name, owner: i.ownerOf(name), open: true}
	}
	return i.bucketOf(name, "", "", nil)
}

// statedResource returns the bucket of a resource that an S3 server names. What is no bucket's belongs to
// whom the S3 server belongs to, but for the caller's list of buckets and own sessions.
func (i *inquiry) statedResource(action, resource string) bucket {
	name, _ := bucketAndKey(resource)
	switch {
	case strings.EqualFold(action, s3.CreateBucket.Name()):
		return i.newBucket(name, "", "")
	case name != "*" && name != "":
		if i.recorded(name).Account == "" && i.sharesBuckets() {
			return i.newBucket(name, "", "")
		}
		return i.bucketOf(name, "", "", nil)
	case strings.EqualFold(action, s3.ListAllMyBuckets.Name()):
		return i.bucketList()
	case strings.HasPrefix(action, "sts:"):
		return i.noBucket()
	}
	return bucket{owner: i.view.Account}
}

// sharesBuckets reports whether the caller's account may use a bucket that nobody owns as if it were its own. Nodes
// decide it when all of them know how; until then it is as it was, if there can be tenants.
func (i *inquiry) sharesBuckets() bool {
	level := i.view.Level()
	return i.view.Has(iam.FlagSharedBuckets) || level >= iam.AccountLevel && level < iam.OwnerLevel
}

// statedBucket finds a bucket among those that the S3 server describes. An owner that it does not
// know is the store's to say.
func (i *inquiry) statedBucket(name string, stated []protocol.Bucket) (_ bucket, ok bool) {
	for at := range stated {
		if b := &stated[at]; b.Name == name {
			owner := iam.AccountID(b.Account)
			if owner == "" {
				owner = i.ownerOf(name)
			}
			return bucket{name: name, owner: owner, policy: i.compiled(b.Policy)}, true
		}
	}
	return bucket{}, false
}

// BucketAccount returns the account that owns a bucket for the store, for S3 servers that list
// a caller's own buckets.
func (a *Authorizer) BucketAccount(name string) (iam.AccountID, error) {
	v, err := a.replica.Pin(context.Background(), iam.Freshness{})
	if err == nil {
		_, err = a.replica.Fresh(v, a.config.Now())
	}
	if err != nil {
		return "", err
	}
	if record, ok := v.Bucket(name); ok {
		return record.Account, nil
	}
	return v.Account, nil
}

func (i *inquiry) compiled(document string) *authz.BucketPolicy {
	if document == "" {
		return nil
	}
	return bucketPoliciesOf(i.view).findStated(document)
}

// doubt leaves of an answer what holds if the bucket's policy is not known, or if the need
// depends on a fact that is not.
func (b *bucket) doubt(answer *authz.Decision, fact s3.Proviso) {
	switch {
	case b.open && !answer.Explicit:
		*answer = authz.Decision{Effect: authz.Need, Statement: -1}
	case fact != s3.Certain && answer.Effect == authz.Deny:
		*answer = authz.Decision{Effect: authz.Need, Statement: -1, Missing: provided(fact)}
	}
}
