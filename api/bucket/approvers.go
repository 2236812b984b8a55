package bucket

import (
	"strings"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
)

// SelectedApprovers is the target of a call that lists the approvers of one bucket, or of all.
func SelectedApprovers(c *call.Call) []call.Target { return onApprovers(c.Form[v1.OfBucket.Name]) }

// NewApprovers is the target of a call that sets approvers.
func NewApprovers(c *call.Call) []call.Target {
	var in v1.Approvers
	_ = c.Decode(&in) // the handler rejects an invalid body
	return onApprovers(in.Bucket)
}

func onApprovers(bucket string) []call.Target {
	return call.On(call.Target{ARN: "*", Bucket: strings.TrimPrefix(bucket, "s3://")})
}
