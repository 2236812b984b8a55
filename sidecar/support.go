package sidecar

import (
	"slices"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// checkSupport rejects a proxy's request that the S3 server could mistake for another one. A server without versions ignores a
// version ID, and acts on the current object.
func (i *inquiry) checkSupport(needs []s3.Need) error {
	has, operation := &i.authorizer.supported, i.result.Operation
	switch {
	case !i.request.BodyUnseen:
		return nil
	case !has[operation]:
		return errUnsupported(operation.Name(), operation.Name())
	case !has[s3.OpListObjectVersions] && slices.ContainsFunc(needs, namesVersion):
		return errUnsupported("a version ID", "versioning")
	}
	return nil
}

func namesVersion(n s3.Need) bool { return n.VersionID != "" && n.VersionID != "null" }

func errUnsupported(subject, name string) error {
	return iam.Errorf(s3.NotImplemented, "The S3 server is not known to support %s. If it does, the operator can add %s to the sidecar's setting backend_supports.", subject, name)
}
