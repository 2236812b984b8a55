package sidecar

// This file evaluates [Request.Folders].

import (
	"strings"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/head"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// folderTimeout limits the work for one request, because a tenant writes both the policies and the list of folders.
const folderTimeout = 2 * time.Second

func arnOf(f protocol.Folder) string { return "arn:aws:s3:::" + f.Bucket + "/" + f.Prefix }

// weighFolders denies an allowed request unless each folder's action is allowed on all of its objects. It never needs more facts,
// because they differ between objects. The denial names the folder, since a sample would reveal a policy.
func (i *inquiry) weighFolders() {
	d, now := i.decision, i.authorizer.config.Now
	deadline := now().Add(folderTimeout)
	for _, f := range i.request.Folders {
		answer, complete := i.askFolder(f)
		if answer.Allowed() && complete && now().Before(deadline) {
			continue
		}
		d.conclude(&answer, f.Action, arnOf(f)+"*")
		d.onFolder = true
		switch answer.Effect {
		case authz.Need:
			d.refuse(iam.Errorf(iam.AccessDenied, "You need %s on every object of %q, but a policy makes it depend on %s.", d.Action, d.Resource, strings.Join(d.Missing, ", ")))
		case authz.Allow:
			d.Reason = authz.Decision{Effect: authz.Deny, Statement: -1}
			d.refuse(iam.Errorf(iam.AccessDenied, "You need %s on every object of %q, and the policies are too complex to verify that.", d.Action, d.Resource))
		}
		d.Missing = d.Missing[:0]
		return
	}
}

// askFolder returns the first answer for an object that is no Allow. complete is false if other objects may have another answer.
func (i *inquiry) askFolder(f protocol.Folder) (answer authz.Decision, complete bool) {
	q, b := i.request, i.requestBucket(f.Bucket)
	objects, complete := i.sampleObjects(f.Action, arnOf(f), b.owner)
	for _, object := range objects {
		i.describeStated(f.Action, b.owner, statement{shared: i.listClientKeys()})
		i.ask(&answer, f.Action, authz.PlaceOf(f.Action), object, b.owner, b.policy)
		if !answer.Allowed() {
			break
		}
	}
	isFolder := f.Prefix == "" || strings.HasSuffix(f.Prefix, "/")
	hasServerPolicy := b.open || q.BucketPolicy != "" || len(q.Buckets) > 0 // which the samples ignore
	return answer, complete && isFolder && !hasServerPolicy
}

// listClientKeys returns the condition keys from the request's headers that every action has.
func (i *inquiry) listClientKeys() (keys []protocol.Pair) {
	if i.head.Has(head.UserAgent) {
		keys = append(keys, protocol.Pair{Name: policy.UserAgent.String(), Value: i.head.Value(head.UserAgent)})
	}
	if i.head.Has(head.Referer) {
		keys = append(keys, protocol.Pair{Name: policy.Referer.String(), Value: i.head.Value(head.Referer)})
	}
	return keys
}

// recordFolders adds the folders to the access summary, so that their permissions do not count as unused.
func (i *inquiry) recordFolders() {
	for _, f := range i.request.Folders {
		i.samples = samplePaths{arnOf(f), []string{arnOf(f)}}
		i.recordAccess(f.Action, arnOf(f), i.requestBucket(f.Bucket).owner, false, new(statement))
	}
	i.samples = samplePaths{}
}
