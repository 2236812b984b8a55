package gateway

import (
	"net/http"
	"slices"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// targetChecks lists the checks that a bucket belongs to the caller's account and that the caller is allowed to write to it.
var targetChecks = []protocol.Context{{Action: "s3:ListAllMyBuckets"}, {Action: "s3:PutObject", Resource: "/*"}}

// checkTargetBuckets denies a configuration document that names a target bucket to which the caller cannot write. The server would
// write there with the gateway's key, which has access to every bucket (a confused deputy).
func (x *exchange) checkTargetBuckets() error {
	if !x.operation.Has(s3.WritesElsewhere) || len(x.document) == 0 {
		return nil
	}
	names, err := s3.Targets(x.document)
	if err != nil {
		return newS3Error("MalformedXML", http.StatusBadRequest, "The document is not well-formed.")
	}
	if len(names) == 0 {
		return nil
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	claim, err := streaming.Parse(&x.signedRequest, iam.At(x.began))
	if err != nil {
		return err
	}
	q := sidecar.Attested{
		Claim: claim.Attest(sigv4.MaxExpires), Contexts: targetChecks,
		Remote: x.authzRequest.Remote, Secure: x.authzRequest.Secure, TLSVersion: x.authzRequest.TLSVersion,
	}
	may, err := x.authorizeBuckets(&q, names)
	if err != nil {
		return err
	}
	var folders []protocol.Folder
	for n, name := range names {
		if !may[n] {
			return newS3Error(iam.AccessDenied, http.StatusForbidden, "The server would write into the bucket "+name+". That bucket must belong to your account, and you need s3:PutObject on all of its objects.")
		}
		folders = append(folders, protocol.Folder{Action: s3.PutObject.Name(), Bucket: name})
	}
	return x.authorizeFolders(folders)
}
