package gateway

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
)

// ownerACL is the ACL that Amazon S3 returns if ACLs are disabled.
const ownerACL = xml.Header + `<AccessControlPolicy xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Owner><ID>%s</ID></Owner><AccessControlList><Grant>` +
	`<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"><ID>%[1]s</ID></Grantee>` +
	`<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>`

// foreignOwner replaces the ID of the bucket's account for callers of other accounts.
const foreignOwner = "bucket-owner"

// isACLCall reports whether the request reads or sets an ACL, and does nothing else.
func (x *exchange) isACLCall() bool {
	return setsACL(x.operation) || x.operation == s3.OpGetObjectAcl || x.operation == s3.OpGetBucketAcl
}

// hidesObject reports whether the response must be the same whether or not the object exists.
func (x *exchange) hidesObject() bool {
	return x.operation == s3.OpPutObjectAcl && !x.decision.IsReadable
}

// checkNames is [confine.Request.CheckNames], except that it does not report a missing object that is hidden.
func (x *exchange) checkNames() error {
	err := x.guard.CheckNames()
	if x.hidesObject() && errors.Is(err, confine.ErrNoSuchKey) {
		x.isAbsent = true
		return nil
	}
	return err
}

// serveACLCall serves a request for which [exchange.isACLCall] holds.
func (x *exchange) serveACLCall() error {
	isOperator := x.decision.Principal != "" && x.decision.Account == iam.FirstAccount
	isForeignRead := !setsACL(x.operation) && !isOperator // the server's response would name the gateway's user
	switch {
	case !x.server.Routes(x.operation), x.acl != ownerReach, x.isAbsent, isForeignRead:
		return x.emulateACLCall()
	case x.operation == s3.OpPutObjectAcl:
		return x.forwardObjectACL()
	}
	return x.proxyRequest()
}

// emulateACLCall responds without sending the call to the S3 server. It changes nothing.
func (x *exchange) emulateACLCall() error {
	if err := x.checkTargetExists(); err != nil {
		return err
	}
	if setsACL(x.operation) {
		return x.writeXML(nil)
	}
	owner := foreignOwner
	if d := &x.decision; d.Account != "" && d.Account == d.BucketAccount {
		owner = string(d.Account)
	}
	return x.writeXML(fmt.Appendf(nil, ownerACL, owner))
}

// checkTargetExists returns the error for a missing bucket, and for a missing object that is not hidden.
func (x *exchange) checkTargetExists() error {
	var missing error
	if x.decision.Key != "" && !x.hidesObject() {
		missing = x.checkObjectExists()
		if !errors.Is(missing, confine.ErrNoSuchKey) {
			return missing
		}
	}
	exists, err := x.bucketExists()
	if err == nil && !exists {
		return confine.ErrNoSuchBucket
	}
	return cmp.Or(err, missing)
}

func (x *exchange) checkObjectExists() error {
	response, err := x.queries().Head(x.guard.Target(), nil)
	if err != nil {
		return err
	}
	if err := x.checkFileAccess(response.Header); err != nil {
		return err
	}
	switch response.Status {
	case http.StatusOK, http.StatusBadRequest: // a HEAD of an object with SSE-C needs its key
		return nil
	case http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusConflict: // also a delete marker, or a file in the place of a folder
		return confine.ErrNoSuchKey
	}
	return confine.NewQueryError("whether the object exists", s3.OpHeadObject, response.Status)
}

// forwardObjectACL sends an owner-only ACL as a canned ACL. In a document, the client could name another user of the server as the
// owner, or omit the grant that the gateway needs.
func (x *exchange) forwardObjectACL() error {
	out, err := x.buildRequest() // it verifies the checksums of the client's document
	if err != nil {
		return err
	}
	x.document, x.rewritten = []byte{}, true
	if err := x.attachDocument(out); err != nil {
		return err
	}
	out.Header.Set(cannedACL, cmp.Or(out.Header.Get(cannedACL), "private"))
	out.GetBody = func() (io.ReadCloser, error) { return http.NoBody, nil } // the request is repeatable
	response, err := x.forward(out)
	if err != nil {
		return err
	}
	status := response.StatusCode
	isServerFailure := status >= http.StatusInternalServerError && status != http.StatusNotImplemented
	if !x.hidesObject() || isServerFailure {
		return x.relayResponse(response)
	}
	if status != http.StatusOK && status != http.StatusNotFound && status != http.StatusNotImplemented {
		x.gateway.config.Logger.Warn("the S3 server rejected an ACL, and the client was not told", "bucket", x.decision.Bucket, "status", status)
	}
	response.Body.Close() // any other status or header can depend on the object
	return x.emulateACLCall()
}
