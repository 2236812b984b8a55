package sidecar

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

// accessSummary records the allowed requests. Each caller caches its principal's set of rows.
type accessSummary struct {
	summary.Recorder
	anonymous [256]atomic.Pointer[summary.Set] // the same cache for anonymous requests, by the hash of the bucket's account
}

// AccessSummary returns the next part of the access summary that changed after a cursor, and the cursor from which to continue. The
// part is empty if nothing changed. The cursor zero returns everything. The caller must report the parts to the store.
func (a *Authorizer) AccessSummary(after uint64) (iam.AccessSummary, uint64) {
	return a.actions.summary.Report(after, iam.At(a.config.Now()))
}

// samplePaths are the objects that [Inspection.ObjectsBelow] returned last. No client has requested them: they stand for all objects
// below a resource.
type samplePaths struct {
	below   string
	objects []string
}

// recordAccess adds an allowed action to the access summary. stated holds the condition keys that the S3 server supplied. A request
// that the summary already covers takes no lock and does not allocate.
func (i *inquiry) recordAccess(action, resource string, owner iam.AccountID, serverPolicy bool, stated *statement) {
	request := iam.AccessRow{Action: action, Owner: owner, ServerPolicy: serverPolicy, Last: i.now.Day()}
	i.setTarget(&request, resource, stated)
	source := summary.SourceOf(i.connection.remote, i.connection.secure)
	if i.need == nil {
		i.applyStatedSource(&source, stated)
	}
	s := &i.authorizer.actions.summary
	if i.who != nil {
		i.recordUse(action, true)
		if !i.who.summary.Load().Has(&request, &source) {
			i.who.summary.Store(s.Record(summary.PrincipalOf(&i.who.identity), &request, source))
		}
		return
	}
	cached := &s.anonymous[xxhash.Sum64String(string(owner))%uint64(len(s.anonymous))]
	if set := cached.Load(); !set.Has(&request, &source) || set.Account() != owner {
		cached.Store(s.Record(iam.AccessPrincipal{Ref: iam.Ref{Account: owner}}, &request, source))
	}
}

// recordNeeds records the needs of a request that is allowed as a whole. b is the bucket of the last need.
func (i *inquiry) recordNeeds(needs []s3.Need, b *bucket) {
	serverPolicy := i.keeper.known.Load()
	if len(i.request.Folders) > 0 {
		i.recordFolders()
	}
	for at := range needs {
		n, owner := &needs[at], b.owner
		if len(needs) > 1 && n.Bucket != b.name {
			owner = i.requestBucket(n.Bucket).owner
		}
		i.need = n
		i.recordAccess(asked[n.Action].name, n.Resource, owner, serverPolicy, &statement{shared: i.request.Facts})
	}
}

// RecordDeferred adds a request to the access summary that no policy in the store allows or denies, and that the S3 server then decides
// by its own bucket policy. A Deny that is added later would override that policy.
func (n Inspection) RecordDeferred(action, resource string) {
	i, stated := n.i, &statement{shared: n.i.stated}
	request := iam.AccessRow{Action: action, Owner: i.statedResource(action, resource).owner, ServerPolicy: true, Last: i.now.Day()}
	i.setTarget(&request, resource, stated)
	if request.Bucket == "" {
		return
	}
	source, principal := summary.SourceOf(i.connection.remote, i.connection.secure), summary.PrincipalOf(&i.who.identity)
	i.applyStatedSource(&source, stated)
	principal.Traits |= iam.TraitDeferred // with rows of their own, so that denied requests cannot displace allowed ones
	i.authorizer.actions.summary.Record(principal, &request, source)
}

// setTarget sets the target, the bucket and the path of a request.
func (i *inquiry) setTarget(request *iam.AccessRow, resource string, stated *statement) {
	path, inS3 := strings.CutPrefix(resource, "arn:aws:s3:::")
	slash := strings.IndexByte(path, '/')
	switch {
	case i.need != nil && i.need.Action == s3.ListAllMyBuckets && i.request.FiltersBuckets:
		request.Target = iam.TargetVisibleBuckets
	case !inS3 || slash == 0 || path == "" || path == "*":
		request.Target, request.Path = iam.TargetOther, resource
	case slash < 0:
		request.Bucket = path
		request.Target, request.Path = i.findListedPrefix(stated)
	case i.need == nil && slices.Contains(i.samples.objects, resource):
		request.Target, request.IsPrefix = iam.TargetObject, true
		request.Bucket, request.Path = bucketAndKey(i.samples.below)
	default:
		request.Target, request.Bucket, request.Path = iam.TargetObject, path[:slash], path[slash+1:]
	}
}

// findListedPrefix returns the target of an action on a bucket, and the value of s3:prefix if the request has one.
func (i *inquiry) findListedPrefix(stated *statement) (iam.AccessTarget, string) {
	if !i.supportsKey(s3.KeyPrefix) {
		return iam.TargetBucket, ""
	}
	if prefix, count := stated.single(policy.S3Prefix); count == 1 {
		return iam.TargetListing, prefix
	} else if count > 1 || !i.isKeyKnown(policy.S3Prefix) {
		return iam.TargetAnyListing, ""
	}
	if i.need == nil {
		return iam.TargetBucket, ""
	}
	switch v := i.result.Lookup(i.need, s3.KeyPrefix, ""); v.Presence {
	case s3.Absent:
		return iam.TargetBucket, ""
	case s3.Single:
		return iam.TargetListing, v.Text
	}
	return iam.TargetAnyListing, ""
}

// applyStatedSource replaces the parts of a source that an S3 server supplied as condition keys, as the decision did.
func (i *inquiry) applyStatedSource(source *iam.AccessSource, stated *statement) {
	if address, count := stated.single(policy.SourceIP); count > 0 {
		source.Address = addressOf(address).As16()
	}
	switch secure, count := stated.single(policy.SecureTransport); {
	case secure == "true":
		source.Transport = iam.TransportTLS
	case secure == "false":
		source.Transport = iam.TransportPlain
	case count > 0 || !i.seen:
		source.Transport = 0
	}
}

// single returns the value of a key that has exactly one, and the number of values up to two.
func (s *statement) single(k policy.Key) (value string, count int) {
	switch at := s.find(k.String(), 0); {
	case at == s.len():
		return "", 0
	case s.find(k.String(), at+1) == s.len():
		return s.at(at).Value, 1
	}
	return "", 2
}
