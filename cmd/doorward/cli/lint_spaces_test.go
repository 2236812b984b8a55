package cli

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

func TestLintAppliesTheLimitOnSpacesToSessionPolicies(t *testing.T) {
	for _, row := range []struct {
		kind    policy.Kind
		spaces  int
		isValid bool
	}{
		{policy.Session, policy.MaxSessionSpaces, true},
		{policy.Session, policy.MaxSessionSpaces + 1, false},
		{policy.Identity, policy.MaxSessionSpaces + 1, true},
	} {
		resource := "arn:aws:s3:::b/a" + strings.Repeat(" ", row.spaces) + "z"
		document := `{"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "` + resource + `"}}`
		if f := examine("file", document, row.kind, defaultPolicySize); f.Valid != row.isValid {
			t.Errorf("%+v: %s", row, f.Wrong)
		}
	}
}
