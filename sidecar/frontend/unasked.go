package frontend

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

// need is a required permission: an action on a resource, or on all objects below it.
type need struct {
	action, resource string
	below            bool
	possibly         bool // the server may or may not perform the action, so only an explicit Deny denies the request
}

// needs returns the permissions that a MinIO or RustFS authorization request requires: the action that it names, and any
// implied actions. The server does not check the implied actions, but S3 or the sidecar's other interfaces do.
func (q *webhook) needs() []need {
	in := &q.Input
	c, bucket, resource := in.Conditions, minioResource(in.Bucket, ""), minioResource(in.Bucket, in.Object)
	list := []need{{action: in.Action, resource: resource}}
	also := func(resource string, actions ...s3.Action) {
		for _, a := range actions {
			list = append(list, need{action: a.Name(), resource: resource})
		}
	}
	// A copy inherits its source's tags. A directive to replace them cannot be trusted: it may be a query parameter, which the server ignores.
	carries := func(a s3.Action) {
		if c.has("X-Amz-Copy-Source") {
			list = append(list, need{action: a.Name(), resource: resource, possibly: true})
		}
	}
	switch in.Action {
	case "s3:GetObject", "s3:GetObjectVersion":
		if strings.Contains(c.first("X-Amz-Copy-Source"), "versionId=") {
			carries(s3.GetObjectVersionTagging)
		} else {
			carries(s3.GetObjectTagging)
		}
	case "s3:HeadBucket":
		also(bucket, s3.ListBucket)
	case "s3:ListBucket":
		if c.has("versions") { // the server falls back to s3:ListBucket if s3:ListBucketVersions is denied
			also(bucket, s3.ListBucketVersions)
		}
	case "s3:CreateBucket":
		if q.keepsACLs && c.grantsAccess() {
			also(bucket, s3.PutBucketAcl)
		}
	case "s3:PutObject":
		if q.keepsACLs && c.grantsAccess() {
			also(resource, s3.PutObjectAcl)
		}
		if len(c["RequestObjectTagKeys"]) > 0 {
			also(resource, s3.PutObjectTagging)
		} else {
			carries(s3.PutObjectTagging)
		}
		if c.isReplication() || c.first("versionId") != "" { // a write with a version ID replaces that version
			also(resource, s3.ReplicateObject)
		}
	case "s3:PutObjectFanOut": // writes many objects, whose keys are in the body
		also(bucket, s3.PutObject)
	case "s3:DeleteObject":
		if c.has("delete") { // in DeleteObjects, a version is checked in addition to the object, not instead of it
			also(resource, s3.DeleteObject)
		}
		if c.isReplication() {
			also(resource, s3.ReplicateDelete)
		}
		if c.has("X-Minio-Force-Delete") || c.has("X-Rustfs-Force-Delete") { // deletes all versions, and all objects under the prefix
			also(resource, s3.DeleteObjectVersion)
			below := strings.TrimSuffix(resource, "/") + "/"
			list = append(list, need{action: s3.DeleteObject.Name(), resource: below, below: true}, need{action: s3.DeleteObjectVersion.Name(), resource: below, below: true})
		}
	case "s3:ForceDeleteBucket":
		also(bucket, s3.DeleteObject, s3.DeleteObjectVersion)
	}
	return list
}

// grantsAccess reports whether the request has a grant header or a canned ACL other than private.
func (c webhookConditions) grantsAccess() bool {
	for name, values := range c {
		name = strings.ToLower(name)
		if strings.HasPrefix(name, "x-amz-grant-") || name == "x-amz-acl" && slices.ContainsFunc(values, func(acl string) bool { return acl != "private" }) {
			return true
		}
	}
	return false
}

// isReplication reports whether the request has server-to-server replication headers, which set versions, times and states
// that S3 clients cannot choose. An archive that the server extracts (snowball) can set the same values.
func (c webhookConditions) isReplication() bool {
	for name := range c {
		name = strings.ToLower(name)
		vendor, order, _ := strings.Cut(strings.TrimPrefix(name, "x-"), "-")
		if (vendor == "minio" || vendor == "rustfs") && (strings.HasPrefix(order, "source-") || strings.HasPrefix(order, "replication-")) || strings.Contains(name, "snowball") {
			return true
		}
	}
	return false
}

// clientAddressHeaders lists the headers from which MinIO takes the client's address.
var clientAddressHeaders = []string{"X-Forwarded-For", "X-Real-Ip", "Forwarded"}

// dropSpoofable removes values that MinIO presents as its own but that the client can spoof: a source address from a header,
// unless a proxy sets it, and the version ID of a DeleteObjects request, whose body has a version for each object.
func (q *webhook) dropSpoofable(behindProxy bool) {
	c := q.Input.Conditions
	if !behindProxy && slices.ContainsFunc(clientAddressHeaders, c.has) {
		delete(c, "SourceIp")
	}
	if q.Input.Action == s3.DeleteObjectVersion.Name() && c.has("delete") {
		delete(c, "versionid")
	}
}
