package guard

import (
	"cmp"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

func bucketTarget(name string) Target { return Target{ARN: iam.ARN("arn:aws:s3:::" + name)} }

// onBucket returns the query for an S3 action, to which the bucket's current policy also applies.
func (g *guard) onBucket(action string, b *iam.Bucket) query {
	q := query{permission: action, on: bucketTarget(b.Name), bucket: b, s3Keys: g.S3Keys}
	if q.s3Keys == nil {
		q.s3Keys = func(ctx *authz.Context, _ string) { ctx.Leave(authz.BucketTags) } // only the S3 server has the tags
	}
	return q
}

// bucket authorizes an effect on the record of a bucket. A bucket without a record belongs to the store's first account.
func (g *guard) bucket(e *effect.Effect) error {
	r, own := e.Record, g.Caller.Account
	unrecorded := &iam.Bucket{Name: e.Subject.Name, Account: g.View.Store().Account}
	was, is := cmp.Or(r.Before.Bucket, unrecorded), cmp.Or(r.After.Bucket, unrecorded)
	choosesBackend := r.Before.Bucket == nil && g.View.Store().Backends != nil
	switch {
	case e.Aspect == effect.ReadLogging && !(r.Deletes() && g.Basis.has(DeleteBucket)):
		return g.readLogging(is.Name)
	case e.Aspect == effect.Backend && !(choosesBackend && g.Basis.has(CreateBucket)), e.Aspect == effect.Frozen:
		return g.need(query{permission: "doorward:AssignBucket", on: bucketTarget(is.Name)})
	case g.Basis.has(DeleteBucket) && (r.Deletes() || e.Aspect == effect.CreateRequest): // a deletion can mark the record first
		return g.need(g.onBucket("s3:DeleteBucket", was))
	case g.Basis.has(CreateBucket): // includes the rollback of the record if the S3 server rejects the bucket
		if was.Policy != "" || is.Policy != "" || r.Before.Bucket != nil && was.Account != own || r.After.Bucket != nil && is.Account != own {
			return errNoRule
		}
		return g.need(g.onBucket("s3:CreateBucket", &iam.Bucket{Name: is.Name, Account: own}))
	case *is == *was.TakenOver(unrecorded.Account) && g.isBeingDeleted(was.Account) && g.need(onAccount("doorward:DeleteAccount", g.View, was.Account)) == nil:
		return nil
	case was.Account != is.Account, was.CreateRequest != is.CreateRequest, r.Deletes(), e.Aspect == effect.Exists && is.Policy == "" && is.LogsReadsSince == 0, choosesBackend:
		if err := g.need(query{permission: "doorward:AssignBucket", on: bucketTarget(is.Name)}); err != nil {
			return err
		}
	}
	if r.Deletes() && was.CreateRequest != "" && was.Account == own { // the creation of the bucket is undone
		if err := g.need(g.onBucket("s3:DeleteBucket", was)); err != nil {
			return err
		}
	}
	return g.bucketPolicy(was, is, e.Aspect == effect.Named)
}

// readLogging authorizes turning the logging of a bucket's reads on or off.
func (g *guard) readLogging(name string) error {
	if !g.seesBucket(name) {
		return iam.Errorf(iam.NoSuchEntity, "The store has no record of bucket %s.", name)
	}
	return g.need(query{permission: "doorward:SetReadLogging", on: bucketTarget(name)})
}

// bucketOfDependent returns the bucket of the link or the approvers that an effect deletes, or of the pending access request that
// it denies. It returns nil for any other effect.
func (g *guard) bucketOfDependent(e *effect.Effect) *iam.Bucket {
	was, name := &e.Record.Before, ""
	link := was.ServiceAccount
	if was.AccessKey != nil {
		link, _ = g.View.ServiceAccount(was.AccessKey.ID)
	}
	switch is := e.Record.After.AccessRequest; {
	case was.AccessRequest != nil && was.AccessRequest.Status == iam.RequestPending && is != nil && is.Status == iam.RequestDenied:
		name = is.Bucket
	case !e.Record.Deletes():
	case was.Approvers != nil:
		name = was.Approvers.Bucket
	case link != nil && link.IsLink():
		name = policy.LinkedBucket(link.Policy)
	}
	if name == "" {
		return nil
	}
	if b, recorded := g.View.Bucket(name); recorded {
		return b
	}
	return &iam.Bucket{Name: name, Account: g.View.Store().Account}
}

// bucketChanges records which of the two parts of a stored bucket policy differ.
type bucketChanges struct{ policy, block bool }

// bucketChanges ignores changes that result from the account's public access block.
func (g *guard) bucketChanges(was, is *iam.Bucket) bucketChanges {
	own, oldBlock := publicaccess.Split(was.Policy)
	_, block := publicaccess.Split(is.Policy)
	changes := bucketChanges{policy: is.Policy != was.Policy, block: !block.Equal(oldBlock)}
	for _, settings := range []iam.Settings{g.View.Settings(), g.After.Settings()} {
		if kept, err := publicaccess.Join(settings, is, own, block); err == nil && kept == is.Policy {
			changes.policy = false
		}
	}
	return changes
}

// bucketPolicy authorizes the changes to the owner's policy and to the public access block, which have different permissions.
func (g *guard) bucketPolicy(was, is *iam.Bucket, namesChange bool) error {
	changes := g.bucketChanges(was, is)
	changes.policy = changes.policy || namesChange
	if changes == (bucketChanges{}) {
		return nil
	}
	if was.Account != g.Caller.Account && is.Account != g.Caller.Account {
		return iam.Errorf(iam.AccessDenied, "The policy of bucket %s is managed by the account that owns it.", is.Name)
	}
	present := &iam.Bucket{Name: was.Name, Account: g.Caller.Account, Policy: was.Policy}
	if changes.block {
		if err := g.need(g.onBucket("s3:PutBucketPublicAccessBlock", present)); err != nil || !changes.policy {
			return err
		}
	}
	own, block := publicaccess.Split(is.Policy)
	if none, _ := publicaccess.Join(g.After.Settings(), is, "", block); is.Policy == none {
		if g.Basis.has(PolicyRecovery) && g.need(query{permission: "doorward:AssignBucket", on: bucketTarget(is.Name)}) == nil {
			present.Policy = ""
		}
		return g.need(g.onBucket("s3:DeleteBucketPolicy", present))
	}
	return cmp.Or(g.need(g.onBucket("s3:PutBucketPolicy", present)), publicaccess.Check(g.After.Settings(), is.Account, own, block))
}
