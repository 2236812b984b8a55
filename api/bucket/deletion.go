package bucket

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// decidedHeader has the index of the state on which a gateway has allowed the request.
const decidedHeader = "X-Doorward-Decided"

// deleteBucket deletes the record of a bucket that the S3 server no longer has. If a concurrent CreateBucket may need the record, it
// only marks the record, and responds with 202. See the package comment.
func deleteBucket(c *call.Call, b Bucket, _ []byte) (iam.Command, s3Answer, error) {
	answer := s3Answer{status: http.StatusNoContent}
	if !b.Recorded {
		return nil, answer, nil
	}
	if err := checkDeletion(c, b); err != nil {
		return nil, answer, err
	}
	if err := checkAbandonedRules(c, b); err != nil {
		return nil, answer, err
	}
	switch state := c.HTTP.Header.Get(stateHeader); {
	case state == "", state == "deleted" && isUnchangedSinceDecision(c, b):
	case state == "deleted", state == "missing":
		b.CreateRequest = signedRequest(c)
		return iam.PutBucket{Bucket: b.Bucket}, s3Answer{status: http.StatusAccepted}, nil
	case state != "absent":
		return nil, answer, iam.Errorf(s3.InvalidArgument, "The header %s is %q; it must be deleted, missing or absent.", stateHeader, state)
	case b.CreateRequest != signedRequest(c): // the record is that of a new bucket
		return nil, answer, nil
	}
	return iam.DeleteBucket{Name: b.Name}, answer, nil
}

// checkAbandonedRules fails if a tenant's bucket may stay at the S3 server with its rules, and warns if no gateway can check that.
func checkAbandonedRules(c *call.Call, b Bucket) error {
	first := c.View.Store().Account
	if isWitnessed(c) || b.Account == first {
		return nil
	}
	results := surveyRules(c, []string{b.Name})
	if results[0].mayHaveRules() {
		return iam.Errorf(s3.InvalidArgument, "The S3 server is unavailable, or still has the bucket %s, whose rules would apply to the objects of its next owner. "+
			"First run `doorward bucket assign %[1]s %s`.", b.Name, first)
	}
	warnOfUnread(c, results, first)
	return nil
}

// isAlreadyDeleted reports whether a gateway's deletion finds no record, as after a concurrent one. That needs no permission: the
// gateway has authorized the request, and the store would deny a tenant because a bucket without a record is the operator's.
func isAlreadyDeleted(c *call.Call, b Bucket) bool {
	return !b.Recorded && c.HTTP.Header.Get(stateHeader) != "" && isWitnessed(c)
}

// isUnchangedSinceDecision reports whether the history shows that a record was not written after the gateway's decision.
func isUnchangedSinceDecision(c *call.Call, b Bucket) bool {
	number, err := strconv.ParseUint(c.HTTP.Header.Get(decidedHeader), 10, 64)
	decided, history := iam.Index(number), c.Node.History
	if err != nil || decided > c.View.Index() || history == nil || c.WaitForHistory() != nil {
		return false
	}
	after, _ := history.Reach()
	if trimmed, _ := history.Trimmed(b.Account); max(after, trimmed) > decided {
		return false
	}
	writesRecord := func(r iam.Changed) bool { return r.Is.Bucket != nil && r.Is.Bucket.Name == b.Name }
	for e, err := range history.Backward(c.View.Index() + 1) {
		if err == nil && e.Index <= decided {
			break
		}
		if err != nil || slices.ContainsFunc(e.Changed, writesRecord) {
			return false
		}
	}
	return true
}

// checkDeletion allows the deletion of a record only for the S3 server that has the bucket.
func checkDeletion(c *call.Call, b Bucket) error {
	if err := checkWitness(c, b); err != nil {
		return err
	}
	if b.LogsReadsSince != 0 && !isWitnessed(c) { // the bucket stays, and its reads would no longer be logged
		if err := c.Need(v1.SetReadLogging.Permission, call.Target{ARN: iam.ARN("arn:aws:s3:::" + b.Name)}); err != nil {
			return err
		}
	}
	_, err := attestedBackend(c, b)
	return err
}
