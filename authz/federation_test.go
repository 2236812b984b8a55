package authz

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestAnAssumedRoleNamesOnlyAnSSOUserOfItsAccount(t *testing.T) {
	for name, row := range map[string]struct {
		origin *iam.Origin
		want   string
	}{
		"an SSO user":                    {&iam.Origin{ARN: "arn:aws:iam::111111111111:user/sso/pat-1", ID: "AROA1:pat"}, "pat-1"},
		"an SSO user of another account": {&iam.Origin{ARN: "arn:aws:iam::222222222222:user/sso/pat-1", ID: "AROA1:pat"}, ""},
		"a session with that name":       {&iam.Origin{ARN: "arn:aws:sts::111111111111:assumed-role/ci/pat-1", ID: "AROA2"}, ""},
		"no origin":                      {nil, ""},
	} {
		who := Identity{Principal: Principal{Account: "111111111111"}, Role: &iam.Role{}, Session: &iam.Session{Origin: row.origin}}
		if got := who.FederatedName(); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
