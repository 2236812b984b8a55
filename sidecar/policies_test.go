package sidecar

import (
	"testing"

	"github.com/doorward/doorward/authz"
)

func TestSessionPoliciesAndARolesBoundaryLimitTheBucketPolicyOfAServer(t *testing.T) {
	t.Parallel()
	read := authz.PolicySet{{Name: "read", Document: document(readAll)}}
	all := authz.PolicySet{{Name: "all", Document: everything}}
	for name, p := range map[string]authz.Policies{
		"a boundary":                         {Identity: all, Boundary: &read[0]},
		"a session policy":                   {Identity: all, Session: &read},
		"a session policy within a boundary": {Identity: all, Session: &read, Boundary: &all[0]},
		"a service account's policy":         {Identity: read, Parent: &all},
		"that policy in a session":           {Identity: read, Parent: &all, Session: &all},
		"a service account's session policy": {Identity: all, Parent: &all, Session: &read},
	} {
		i := inquiry{who: &caller{policies: newCompiler().compile(p, authz.AssumedRole)}}
		for action, want := range map[string]bool{"s3:GetObject": true, "s3:PutObject": false} {
			i.question.Request = authz.Request{Action: action, Resource: "arn:aws:s3:::bucket/x"}
			if _, limit, limited := i.askHalves(); !limited || limit.Allowed() != want {
				t.Errorf("%s: %s is limited: %t, with the effect %v", name, action, limited, limit.Effect)
			}
		}
	}
}
