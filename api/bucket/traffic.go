package bucket

import (
	"net/http"
	"net/url"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

// PlanPolicy authorizes PutBucketPolicy, or DeleteBucketPolicy if the method is DELETE, and adds it to the plan of an inner call.
func PlanPolicy(c *call.Call, method, name, document string) error {
	if err := policy.CheckBucket(name); err != nil {
		return iam.Errorf(iam.ValidationError, "%w.", err)
	}
	mapper, err := s3.New(s3.Config{OtherHosts: true})
	if err != nil {
		return err
	}
	request := s3.FromHTTP(c.HTTP, nil)
	request.Method, request.Target, request.Headers = method, "/"+url.PathEscape(name)+"?policy", []s3.Header{{Name: "Host", Value: "localhost"}}
	request.Now, request.Signature, request.HasBody, request.Body = c.Now, c.Proof, true, []byte(document)
	asked, run := new(s3.Result), putBucketPolicy
	if method == http.MethodDelete {
		run = deleteBucketPolicy
	}
	if err := mapper.Map(&request, asked); err != nil {
		return err
	}
	b := BucketNamed(c, name)
	if err := authorizeCall(c, asked, b); err != nil {
		return err
	}
	cmd, _, err := run(c, b, request.Body)
	if err != nil || cmd == nil {
		return err
	}
	return c.Propose(cmd)
}

// recordAccess adds an allowed call to the access summary. A call that is sent to a node directly passes no sidecar.
func recordAccess(c *call.Call, asked *s3.Result, b Bucket) {
	if c.Node.AccessSummary == nil {
		return
	}
	access := iam.PrincipalAccess{Principal: summary.PrincipalOf(c.Actor())}
	if asked.Operation == s3.OpCreateBucket {
		b.Account = c.Caller.Account
	}
	for i := range asked.Needs {
		request := iam.AccessRow{Action: asked.Needs[i].Action.Name(), Target: iam.TargetBucket, Bucket: b.Name, Owner: b.Account, Last: c.Now.Day()}
		if row, ok := summary.NewRow(&request, summary.SourceOf(c.Peer(), c.HTTP.TLS != nil)); ok {
			access.Rows = append(access.Rows, *row)
		}
	}
	c.Node.AccessSummary.Record(iam.AccessSummary{Principals: []iam.PrincipalAccess{access}})
}
