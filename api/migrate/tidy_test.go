package migrate

import (
	"testing"

	"github.com/doorward/doorward/authz/policy"
)

func TestPoliciesShownToMinIOClientsRoundTrip(t *testing.T) {
	const statement = `"Effect":"Deny","Action":["s3:*"],"Resource":["arn:aws:s3:::b/\u041e\u2019/*"]}]}`
	for _, text := range []string{InS3(`{"Statement":[{` + statement), `{"Statement":[{"Sid":"not valid",` + statement} {
		d, err := policy.Parse([]byte(Tidy(text)), policy.Identity)
		if err != nil || d.Statements[0].Resources.List[0].Value != "arn:aws:s3:::b/О’/*" {
			t.Errorf("%s becomes %s: %v", text, Tidy(text), err)
		}
	}
}
