package publicaccess

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

func TestNoHeaderRestrictsAPublicPolicy(t *testing.T) {
	blocked := iam.Settings{NoPublicAccess: []string{EveryAccount}}
	check := func(key string) error {
		return Check(blocked, iam.FirstAccount, `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:PutObject",
			"Resource":"arn:aws:s3:::b/*","Condition":{"StringEquals":{"`+key+`":"111122223333"}}}}`, nil)
	}
	if err := check("aws:PrincipalAccount"); err != nil {
		t.Error(err)
	}
	for key := range policy.Key(policy.Keys) {
		isHeader := strings.HasPrefix(key.String(), "s3:x-amz-") || key == policy.Referer || key == policy.UserAgent
		if isHeader && check(key.String()) == nil {
			t.Errorf("%s counts as a restriction", key)
		}
	}
}
