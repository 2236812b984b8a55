package fileserver

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// The gateway decides about access, so this server accepts no ACL, policy or website that would grant or deny any. These
// operations exist for clients that read or reset them, such as Terraform.

const noACLs = "This S3 server applies no ACLs. Grant access with a policy at the gateway."

var ownerships = []string{call.OwnerEnforced, "BucketOwnerPreferred", "ObjectWriter"}

// hasPrivateACL reports whether the headers grant nothing to others than the owner.
func (x *exchange) hasPrivateACL() bool {
	for name := range x.in.Header {
		if strings.HasPrefix(name, "X-Amz-Grant-") {
			return false
		}
	}
	return slices.Contains([]string{"", "private", "bucket-owner-read", "bucket-owner-full-control"}, x.get("X-Amz-Acl"))
}

func (x *exchange) getBucketACL() error {
	d := newDocument("AccessControlPolicy")
	d.addOwner("Owner", x.config.AccessKey)
	d.nest("AccessControlList", func() {
		d.nest("Grant", func() {
			d.open(`Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"`)
			d.add("ID", x.config.AccessKey)
			d.close("Grantee")
			d.add("Permission", "FULL_CONTROL")
		})
	})
	return x.write(d)
}

// putBucketACL accepts only the ACL that every bucket has.
func (x *exchange) putBucketACL() error {
	ownership, err := x.files.ReadSetting(x.Bucket, call.Ownership)
	if err != nil {
		return err
	}
	var acl struct {
		Owner  struct{ ID string }
		Grants []struct{ Grantee struct{ ID string } } `xml:"AccessControlList>Grant"`
	}
	acl.Owner.ID = x.config.AccessKey
	if x.get("X-Amz-Acl") == "" && x.hasPrivateACL() {
		if err := x.decodeSetting(&acl); err != nil {
			return err
		}
	}
	isPrivate := x.hasPrivateACL() && acl.Owner.ID == x.config.AccessKey
	for _, grant := range acl.Grants {
		isPrivate = isPrivate && grant.Grantee.ID == x.config.AccessKey
	}
	if string(ownership) == call.OwnerEnforced || !isPrivate {
		return fault.BadRequest("AccessControlListNotSupported", noACLs)
	}
	return nil
}

func (x *exchange) getOwnership() error {
	ownership, err := x.requireSetting(call.Ownership, fault.NoOwnership)
	if err != nil {
		return err
	}
	d := newDocument("OwnershipControls")
	d.nest("Rule", func() { d.add("ObjectOwnership", string(ownership)) })
	return x.write(d)
}

func (x *exchange) putOwnership() error {
	var controls struct {
		Rule []struct{ ObjectOwnership string }
	}
	if err := x.decodeSetting(&controls); err != nil {
		return err
	}
	if len(controls.Rule) != 1 || !slices.Contains(ownerships, controls.Rule[0].ObjectOwnership) {
		return fault.MalformedXML("The document needs one rule, with " + strings.Join(ownerships, " or ") + ".")
	}
	return x.files.WriteSetting(&x.Request, call.Ownership, []byte(controls.Rule[0].ObjectOwnership))
}

func (x *exchange) deleteOwnership() error { return x.deleteSetting(call.Ownership) }

// getPolicy returns a policy that an earlier release has stored.
func (x *exchange) getPolicy() error {
	policy, err := x.requireSetting(call.Policy, fault.NoPolicy)
	if err != nil {
		return err
	}
	x.set("Content-Type", "application/json")
	x.setBody(io.NopCloser(bytes.NewReader(policy)), int64(len(policy)))
	return nil
}

func (x *exchange) getPolicyStatus() error {
	if _, err := x.requireSetting(call.Policy, fault.NoPolicy); err != nil {
		return err
	}
	d := newDocument("PolicyStatus")
	d.addBool("IsPublic", false)
	return x.write(d)
}

func (x *exchange) putPolicy() error {
	return fault.NotImplemented("This S3 server applies no bucket policies. Send the request to a gateway that has the setting store.")
}

func (x *exchange) deletePolicy() error { return x.deleteSetting(call.Policy) }

func (x *exchange) getWebsite() error { return fault.NoWebsite.For(x.Bucket) }

func (x *exchange) deleteWebsite() error { return x.noContent(nil) }
