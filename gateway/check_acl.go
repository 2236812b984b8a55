package gateway

import (
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

// Only policies grant access, and the gateway is the S3 server's only user. The gateway therefore accepts an ACL only if it would
// grant nothing new, and forwards it only if it grants nothing at all.

// aclReach is the widest access that an ACL would grant.
type aclReach uint8

const (
	ownerReach  aclReach = iota
	publicReach          // read access for all callers, or for all signed requests
	otherReach
)

var (
	errGrant = newS3Error("AccessControlListNotSupported", http.StatusBadRequest,
		"ACLs cannot grant access. Share objects with a bucket policy or a user policy.")
	errNotPublic = newS3Error("AccessControlListNotSupported", http.StatusBadRequest,
		"ACLs cannot grant access. A public ACL is accepted only where the bucket policy already allows s3:GetObject on the object, or s3:ListBucket "+
			"on the bucket, to \"*\" without a condition, and public access is not blocked. Add such a policy, or omit the ACL.")
	errMalformedACL = newS3Error("MalformedACLError", http.StatusBadRequest, "The ACL is not well-formed.")
)

const (
	cannedACL = "X-Amz-Acl"
	grantRead = "X-Amz-Grant-Read"
)

// grantFields name the grantees of an ACL.
var grantFields = [...]string{grantRead, "X-Amz-Grant-Write", "X-Amz-Grant-Read-Acp", "X-Amz-Grant-Write-Acp", "X-Amz-Grant-Full-Control"}

// setsACL reports whether the request sets only an ACL.
func setsACL(op s3.Operation) bool {
	return op == s3.OpPutObjectAcl || op == s3.OpPutBucketAcl
}

// checkACL rejects an ACL that would widen access.
func (x *exchange) checkACL() error {
	x.acl = x.reachOfFields()
	if err := x.checkReach(x.acl); err != nil || !setsACL(x.operation) || x.in.ContentLength == 0 {
		return err
	}
	document, err := x.readDocument()
	if err != nil || len(document) == 0 {
		return err
	}
	reach, err := reachOfDocument(document)
	if err != nil {
		return err
	}
	x.acl = max(x.acl, reach)
	return x.checkReach(x.acl)
}

func (x *exchange) checkReach(reach aclReach) error {
	switch {
	case reach == otherReach:
		return errGrant
	case reach == publicReach && !x.decision.IsPublic:
		return errNotPublic
	}
	return nil
}

// reachOfFields returns the reach of the ACL in headers, query parameters and form fields.
func (x *exchange) reachOfFields() (reach aclReach) {
	fields := x.fields()
	for _, field := range grantFields {
		if field != grantRead && fields.Has(field) {
			return otherReach
		}
	}
	for _, grantees := range fields.Values(grantRead) {
		reach = max(reach, reachOfReaders(grantees))
	}
	for _, canned := range fields.Values(cannedACL) {
		reach = max(reach, reachOfCanned(canned))
	}
	if x.form != nil {
		canned, _ := x.form.Field("acl")
		reach = max(reach, reachOfCanned(canned))
	}
	return reach
}

func reachOfCanned(name string) aclReach {
	switch name {
	case "", "private", "bucket-owner-full-control", "bucket-owner-read":
		return ownerReach
	case "public-read", "authenticated-read":
		return publicReach
	}
	return otherReach
}

// reachOfReaders returns the reach of a value of x-amz-grant-read.
func reachOfReaders(grantees string) aclReach {
	if strings.Trim(grantees, " \t") == "" {
		return ownerReach
	}
	for grantee := range strings.SplitSeq(grantees, ",") {
		uri, isGroup := strings.CutPrefix(strings.TrimSpace(grantee), "uri=")
		if !isGroup || !isPublicGroup(strings.Trim(uri, `"`)) {
			return otherReach
		}
	}
	return publicReach
}

func isPublicGroup(uri string) bool {
	return uri == "http://acs.amazonaws.com/groups/global/AllUsers" || uri == "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"
}

func reachOfDocument(document []byte) (reach aclReach, err error) {
	var acl struct {
		Owner  string `xml:"Owner>ID"`
		Grants []struct {
			Grantee struct {
				Type  string `xml:"type,attr"`
				ID    string
				URI   string // of a group
				Email string `xml:"EmailAddress"`
			}
			Permission string
		} `xml:"AccessControlList>Grant"`
	}
	if s3.DecodeXML(document, &acl) != nil {
		return otherReach, errMalformedACL
	}
	for _, g := range acl.Grants {
		switch to := g.Grantee; {
		case to.Email != "":
			return otherReach, nil
		case to.ID == "" && isPublicGroup(to.URI) && g.Permission == "READ":
			reach = publicReach
		case to.URI != "", to.ID != acl.Owner, to.ID == "" && to.Type != "CanonicalUser": // in MinIO, the owner's ID is empty
			return otherReach, nil
		}
	}
	return reach, nil
}

// dropACL removes the ACL from the headers of a request that creates an object or a bucket. Some servers reject even a private one.
func dropACL(header http.Header) {
	delete(header, cannedACL)
	for _, field := range grantFields {
		delete(header, field)
	}
}
