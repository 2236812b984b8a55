package gateway

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

// checkCopyQuota counts the size of a copy toward quotas. Only the S3 server has the size, so the decision counted one
// byte.
func (x *exchange) checkCopyQuota() error {
	d := &x.decision
	if d.CopySource == "" || !d.Allowed() {
		return nil
	}
	if isEscaped(d.CopySource, d.Bucket+"/"+d.Key) && !x.guard.IsPart() { // a copy onto itself changes metadata, and must succeed for a large object too
		return nil
	}
	counts, err := x.updateQuota(protocol.Stored{Bucket: d.Bucket, Added: true})
	if err != nil || !counts.Measure {
		return err
	}
	size, err := x.copySize()
	if err != nil || size <= 1 {
		return err
	}
	answer, err := x.updateQuota(protocol.Stored{Bucket: d.Bucket, Added: true, Bytes: size - 1})
	if err != nil || !answer.Full {
		x.copied = size - 1
		return err
	}
	x.record.Refused, x.record.Account = true, d.Account
	return x.describeFullQuota(sidecar.QuotaExceeded)
}

var errNoRoomToRestore = newS3Error(sidecar.QuotaExceeded.Code, sidecar.QuotaExceeded.Status,
	"The quota of the bucket or its account leaves no room for a copy of this version. If the object was deleted, `doorward bucket undelete` "+
		"restores it without a copy, and needs s3:DeleteObjectVersion. Otherwise, ask your storage administrator for a higher quota.")

// describeFullQuota replaces the usual error for the copy of a version onto its own key, because the advice to delete old versions
// would destroy what the client is restoring.
func (x *exchange) describeFullQuota(usual *sigv4.Error) *sigv4.Error {
	source, _, hasVersion := strings.Cut(x.decision.CopySource, "?versionId=")
	if hasVersion && isEscaped(source, x.decision.Bucket+"/"+x.decision.Key) {
		return errNoRoomToRestore
	}
	return usual
}

// updateQuota adds s to the usage of its bucket, and returns the bucket's quota state.
func (x *exchange) updateQuota(s protocol.Stored) (protocol.StoredAnswer, error) {
	answers, err := x.gateway.config.Sidecar.Stored(x.in.Context(), []protocol.Stored{s})
	if err != nil {
		x.gateway.config.Logger.Warn("cannot measure storage usage", "backend", x.backend.config.Backend.Host, "reason", err)
		return protocol.StoredAnswer{}, newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The quota of the bucket cannot be checked. Please try again.")
	}
	return answers[0], nil
}

// copySize returns the number of bytes that a copy adds. It returns zero for a missing source, which the copy itself
// reports.
func (x *exchange) copySize() (uint64, error) {
	var first, last uint64
	if ranges := x.fields().Values("X-Amz-Copy-Source-Range"); x.guard.IsPart() && len(ranges) == 1 {
		if n, _ := fmt.Sscanf(ranges[0], "bytes=%d-%d", &first, &last); n == 2 && first <= last && ranges[0] == fmt.Sprintf("bytes=%d-%d", first, last) {
			return last - first + 1, nil
		}
	}
	response, err := x.queries().Head(x.guard.Source(), x.guard.SourceHeader(nil))
	if err != nil {
		return 0, err
	}
	if err := x.checkFileAccess(response.Header); err != nil {
		return 0, err
	}
	size, unknown := strconv.ParseUint(response.Header.Get("Content-Length"), 10, 63)
	switch {
	case response.Status == http.StatusNotFound:
		return 0, nil
	case response.Status >= 500 || response.Status == http.StatusTooManyRequests:
		return 0, confine.NewQueryError("the size of the copy source", s3.OpHeadObject, response.Status)
	case response.Status != http.StatusOK || unknown != nil: // if the copy succeeded anyway, it would not be counted
		return 0, newS3Error("InvalidRequest", http.StatusBadRequest, "The bucket has a quota, and the S3 server did not report the size of the copy source. If the source is encrypted, check the encryption key.")
	}
	return size, nil
}
