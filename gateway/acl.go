package gateway

import (
	"encoding/xml"
	"net/http"
)

// errGrant rejects an ACL with a grantee other than the owner: only policies grant access, and the gateway is the S3
// server's only user.
var errGrant = newS3Error("AccessControlListNotSupported", http.StatusBadRequest,
	"ACLs cannot grant access. Make objects public with a bucket policy that allows s3:GetObject to \"*\", and share them with a bucket policy or a user policy.")

const cannedACL = "X-Amz-Acl"

// grantFields name the grantees of an ACL.
var grantFields = [...]string{"X-Amz-Grant-Read", "X-Amz-Grant-Write", "X-Amz-Grant-Read-Acp", "X-Amz-Grant-Write-Acp", "X-Amz-Grant-Full-Control"}

// isOwnerOnlyACL reports whether a canned ACL grants access only to the owner.
func isOwnerOnlyACL(canned string) bool {
	return canned == "private" || canned == "bucket-owner-full-control" || canned == "bucket-owner-read"
}

// isACLRequest reports whether the request sets only an ACL.
func (x *exchange) isACLRequest() bool {
	switch x.decision.Action {
	case "s3:PutBucketAcl", "s3:PutObjectAcl", "s3:PutObjectVersionAcl":
		return x.in.URL.Query().Has("acl")
	}
	return false
}

// checkACLFields rejects headers, query parameters and form fields that grant access.
func (x *exchange) checkACLFields() error {
	for _, field := range grantFields {
		if x.fields().Has(field) {
			return errGrant
		}
	}
	canned := x.fields().Values(cannedACL)
	if x.form != nil {
		if value, ok := x.form.Field("acl"); ok {
			canned = append(canned, value)
		}
	}
	for _, value := range canned {
		if value != "" && !isOwnerOnlyACL(value) {
			return errGrant
		}
	}
	return nil
}

// checkACL runs checkACLFields, and also rejects an ACL document that grants access.
func (x *exchange) checkACL() error {
	if err := x.checkACLFields(); err != nil || !x.isACLRequest() || x.in.ContentLength == 0 {
		return err
	}
	text, err := x.readDocument()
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
		return newS3Error("MalformedACLError", http.StatusBadRequest, "The ACL is not well-formed.")
	}
	for _, g := range acl.Grants {
		// Every ACL contains the owner's grant. In MinIO, the owner's ID is empty.
		if to := g.Grantee; to.Type != "CanonicalUser" && to.ID == "" || to.URI != "" || to.Email != "" || to.ID != acl.Owner {
			return errGrant
		}
	}
	return nil
}
