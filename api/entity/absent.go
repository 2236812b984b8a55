package entity

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

var (
	Assignment  = form.Param{Name: "AssignmentStatus", Enum: []string{"Assigned", "Unassigned", "Any"}}
	ServiceName = form.Param{Name: "ServiceName"}
	AllUsers    = form.Param{Name: "AllUsers", Kind: form.Boolean}
)

// checkUserExists returns an error if the call names a user that does not exist.
func checkUserExists(c *call.Call) error {
	if c.Form["UserName"] == "" {
		return nil
	}
	_, err := UserNamed(c, c.Form["UserName"])
	return err
}

func ListSSHPublicKeys(c *call.Call) (any, error) {
	return struct {
		SSHPublicKeys form.ListOf[string]
		form.Page
	}{}, checkUserExists(c)
}

func ListMFADevices(c *call.Call) (any, error) {
	return struct {
		MFADevices form.ListOf[string]
		form.Page
	}{}, checkUserExists(c)
}

func ListVirtualMFADevices(*call.Call) (any, error) {
	return struct {
		VirtualMFADevices form.ListOf[string]
		form.Page
	}{}, nil
}

func ListSigningCertificates(c *call.Call) (any, error) {
	return struct {
		Certificates form.ListOf[string]
		form.Page
	}{}, checkUserExists(c)
}

func ListServiceSpecificCredentials(c *call.Call) (any, error) {
	return struct {
		ServiceSpecificCredentials form.ListOf[string]
		form.Page
	}{}, checkUserExists(c)
}

func ListServerCertificates(*call.Call) (any, error) {
	return struct {
		ServerCertificateMetadataList form.ListOf[string]
		form.Page
	}{}, nil
}

func ListSAMLProviders(*call.Call) (any, error) {
	return struct{ SAMLProviderList form.ListOf[string] }{}, nil
}

func NoPasswordPolicy(c *call.Call) (any, error) {
	return nil, iam.Errorf(iam.NoSuchEntity, "The Password Policy with domain name %s cannot be found.", c.Caller.Account)
}

func NoLoginProfile(c *call.Call) (any, error) {
	name, err := userOrCaller(c)
	if err != nil {
		return nil, err
	}
	if _, err := UserNamed(c, name); err != nil {
		return nil, err
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "Login Profile for User %s cannot be found.", name)
}
