package gateway

import (
	"encoding/xml"
	"net/http"
)

// errGrant refuses an ACL that gives something to anybody but the owner: policies alone decide, and
// the S3 server knows nobody but the gateway.
var errGrant = refusal("AccessControlListNotSupported", http.StatusBadRequest,
	"ACLs cannot grant access. Make objects public with a bucket policy that allows s3:GetObject to \"*\", and share them with a bucket policy or a user policy.")

const cannedACL = "X-Amz-Acl"

// grantFields name the grantees of an ACL.
var grantFields = [...]string{"X-Amz-Grant-Read", "X-Amz-Grant-Write", "X-Amz-Grant-Read-Acp", "X-Amz-Grant-Write-Acp", "X-Amz-Grant-Full-Control"}

// keeps reports whether a canned ACL leaves everything with the owner.
func keeps(canned string) bool {
	return canned == "private" || canned == "bucket-owner-full-control" || canned == "bucket-owner-read"
}

// setsACL reports whether the request is about an ACL alone.
func (x *exchange) setsACL() bool {
	switch x.decision.Action {
	case "s3:PutBucketAcl", "s3:PutObjectAcl", "s3:PutObjectVersionAcl":
		return x.in.URL.Query().Has("acl")
	}
	return false
}

// shares refuses header fields, parameters and form fields that grant something.
func (x *exchange) shares() error {
	for _, field := range grantFields {
		if x.hasField(field) {
			return errGrant
		}
	}
	canned := x.given(cannedACL)
	if x.form != nil {
		if value, ok := x.form.Field("acl"); ok {
			canned = append(canned, value)
		}
	}
	for _, value := range canned {
		if value != "" && !keeps(value) {
			return errGrant
		}
	}
	return nil
}

// grants refuses the same, and documents that grant something.
func (x *exchange) grants() error {
	if err := x.shares(); err != nil || !x.setsACL() || x.in.ContentLength == 0 {
		return err
	}
	text, err := x.whole()
	if err != nil {
		return err
	}
	var acl struct {
		Owner  string `xml:"Owner>ID"`
		Grants []struct {
			Grantee struct {
				Type  string `xml:"type,attr"`
				ID    string
				URI   string // of a group
				Email string `xml:"EmailAddress"`
			}
		} `xml:"AccessControlList>Grant"`
	}
	if err := xml.Unmarshal(text, &acl); err != nil {
		return refusal("MalformedACLError", http.StatusBadRequest, "The ACL is not well-formed.")
	}
	for _, g := range acl.Grants {
		// The owner's own grant is in every ACL, at MinIO with an owner whose ID is empty.
		if to := g.Grantee; to.Type != "CanonicalUser" && to.ID == "" || to.URI != "" || to.Email != "" || to.ID != acl.Owner {
			return errGrant
		}
	}
	return nil
}
