package migrate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestMinIOPoliciesAreAboutS3Alone(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"what NotAction leaves over, of everything": {`"NotAction":["s3:DeleteObject"],"Resource":["*"]`, `"NotAction":["s3:DeleteObject","admin:*","doorward:*","iam:*","kms:*","sts:*","s3:DeleteObjectVersion"],"Resource":["*"]`},
		"and outside of some buckets":               {`"NotAction":["s3:DeleteObject"],"NotResource":["arn:aws:s3:::b/*"]`, `"NotAction":["s3:DeleteObject","admin:*","doorward:*","iam:*","kms:*","sts:*","s3:DeleteObjectVersion"],"NotResource":["arn:aws:s3:::b/*","arn:aws:s3:::b"]`},
		"a pattern for all services":                {`"Action":["*Object"],"NotResource":["arn:aws:s3:::b/*"]`, `"Action":["s3:*Object","s3:DeleteObjectVersion","s3:GetObjectVersion"],"NotResource":["arn:aws:s3:::b/*"]`},
		"one that fits S3 and STS":                  {`"Action":["s*:*"],"Resource":["*"]`, `"Action":["s3:*"],"Resource":["*"]`},
		"one that fits only identities":             {`"Action":["?am:*","IAM:CreateUser","Doorward:Export","s3:GetObject"],"Resource":["*"]`, `"Action":["s3:GetObject","s3:GetObjectVersion"],"Resource":["*"]`},
	} {
		got, _, err := minioPolicy([]byte(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow",` + c.in + `}]}`))
		if want := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow",` + c.want + `}]}`; got != want || err != nil {
			t.Errorf("%s:\ngot  %s, %v\nwant %s", name, got, err, want)
		}
	}
}

func TestAWSPoliciesDoNotReachDoorward(t *testing.T) {
	for in, want := range map[string]string{
		`"Effect":"Allow","Action":"*","Resource":"*"`:                         `"Effect":"Allow","Action":["iam:*","s3:*","sts:*"],"Resource":["*"]`,
		`"Effect":"Allow","NotAction":"s3:*","Resource":"*"`:                   `"Effect":"Allow","NotAction":["s3:*","doorward:*"],"Resource":["*"]`,
		`"Effect":"Allow","Action":["iam:*","doorward:Export"],"Resource":"*"`: `"Effect":"Allow","Action":["iam:*"],"Resource":["*"]`,
		`"Effect":"Deny","Action":"*","Resource":"*"`:                          `"Effect":"Deny","Action":"*","Resource":"*"`,
		`"Effect":"Allow","Action":"iam:*","Resource":"*"`:                     `"Effect":"Allow","Action":"iam:*","Resource":"*"`,
	} {
		got, _, err := awsPolicy(`{"Version":"2012-10-17","Statement":[{` + in + `}]}`)
		if !strings.Contains(got, "{"+want+"}") || err != nil {
			t.Errorf("%s\ngives %s, %v\nwant  %s", in, got, err, want)
		}
	}
}

// TestADenyThatWouldNeverApplyIsNotImported has conditions on keys that requests have in AWS alone.
func TestADenyThatWouldNeverApplyIsNotImported(t *testing.T) {
	const s3 = `"Action":"s3:*","Resource":"*"`
	for name, c := range map[string]struct{ effect, rest, condition, missed string }{
		"a network of AWS":                           {"Deny", s3, `"StringEquals":{"aws:SourceVpc":"vpc-1"}`, "aws:SourceVpc"},
		"an organization, among others":              {"Deny", s3, `"Bool":{"aws:SecureTransport":"true"},"ForAnyValue:StringLike":{"AWS:PrincipalOrgPaths":"o-1/*"}`, "AWS:PrincipalOrgPaths"},
		"a key that is newer than Doorward":          {"Deny", `"NotAction":"s3:GetObject","Resource":"*"`, `"ArnLike":{"aws:SourceVpcArn":"arn:aws:ec2:*:*:vpc/*"}`, "aws:SourceVpcArn"},
		"a key that has to be there":                 {"Deny", s3, `"Null":{"aws:SourceVpce":"false"}`, "aws:SourceVpce"},
		"a provider of SAML":                         {"Deny", s3, `"StringEquals":{"aws:FederatedProvider":["arn:aws:iam::1:oidc-provider/a","arn:aws:iam::1:saml-provider/b"]}`, "aws:FederatedProvider"},
		"a provider of OpenID Connect":               {"Deny", s3, `"StringEquals":{"aws:FederatedProvider":"arn:aws:iam::1:oidc-provider/a"}`, ""},
		"every identity provider":                    {"Deny", s3, `"Null":{"aws:FederatedProvider":"false"}`, ""},
		"all but a network, which is everything":     {"Deny", s3, `"StringNotEquals":{"aws:SourceVpc":"vpc-1"}`, ""},
		"a network or none":                          {"Deny", s3, `"StringEqualsIfExists":{"aws:SourceVpc":"vpc-1"}`, ""},
		"an address":                                 {"Deny", s3, `"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}`, ""},
		"a tag":                                      {"Deny", s3, `"StringEquals":{"aws:PrincipalTag/team":"guests"}`, ""},
		"a service that is not there":                {"Deny", `"Action":"ec2:*","Resource":"*"`, `"StringEquals":{"aws:SourceVpc":"vpc-1"}`, ""},
		"an Allow, which gives less where it is not": {"Allow", s3, `"StringEquals":{"aws:SourceVpc":"vpc-1"}`, ""},
	} {
		_, _, err := awsPolicy(`{"Version":"2012-10-17","Statement":[{"Effect":"` + c.effect + `",` + c.rest + `,"Condition":{` + c.condition + `}}]}`)
		if (err != nil) != (c.missed != "") || err != nil && !strings.Contains(err.Error(), "a Deny has a condition on "+c.missed+",") {
			t.Errorf("%s: %v", name, err)
		}
	}
	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sts:AssumeRole","Condition":{"StringEquals":{"aws:PrincipalOrgID":"o-1"}}}]}`
	if err := awsTrust(trust); err == nil {
		t.Error("a role that an organization may not assume is imported")
	}
}

// TestNamesThatClashAreKeptApart holds the rule for names, and that a second run repeats it.
func TestNamesThatClashAreKeptApart(t *testing.T) {
	export := archive(t, map[string]string{
		"policies":      `{"Reports":` + open + `,"reports":` + strings.Replace(open, "s3:*", "s3:GetObject", 1) + `,"readwrite":` + open + `,"minio-readwrite":` + open + `,"Data Team":` + open + `}`,
		"users":         `{"Lena":{"secretKey":"secret-one"},"lena":{"secretKey":"secret-two"},"max":{"secretKey":"secret-six"}}`,
		"groups":        `{"Staff":{"status":"enabled","members":["max"]},"staff":{"status":"enabled","members":[]}}`,
		"user_mappings": `{"max":{"policy":"reports,Reports,readwrite,minio-readwrite,Data Team"}}`, "group_mappings": `{}`, "svcaccts": `{}`,
	})
	var names [2][]string
	for run := range names {
		r, err := MinIO(export)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range r.Document.Policies {
			names[run] = append(names[run], p.Name)
		}
		for _, g := range r.Document.Groups {
			names[run] = append(names[run], g.Name)
		}
		if u := r.Document.Users; len(u) != 1 || u[0].Name != "max" || len(u[0].Policies) != 5 || len(u[0].Groups) != 1 {
			t.Errorf("users %+v", u)
		}
	}
	distinct := map[string]bool{}
	for _, name := range names[0] {
		distinct[iam.Fold(name)] = true
	}
	if len(distinct) != len(names[0]) || !slices.Equal(names[0], names[1]) {
		t.Errorf("%q\n%q", names[0], names[1])
	}
}

// TestAnARNSaysWhichPolicyIsMeant has an account with a policy of the name of one of AWS's.
func TestAnARNSaysWhichPolicyIsMeant(t *testing.T) {
	const details = `{"UserDetailList":[{"UserName":"a","Arn":"arn:aws:iam::123456789012:user/a","AttachedManagedPolicies":[{"PolicyName":"ReadOnly","PolicyArn":"arn:aws:iam::aws:policy/ReadOnly"}]},
		{"UserName":"b","Arn":"arn:aws:iam::123456789012:user/b","AttachedManagedPolicies":[{"PolicyName":"ReadOnly","PolicyArn":"arn:aws:iam::123456789012:policy/ReadOnly"}]},
		{"UserName":"c","Arn":"arn:aws:iam::123456789012:user/c","AttachedManagedPolicies":[{"PolicyName":"AdministratorAccess","PolicyArn":"arn:aws:iam::aws:policy/AdministratorAccess"},{"PolicyName":"Other","PolicyArn":"arn:aws:iam::123456789012:policy/x/Other"}]}],
		"Policies":[%s]}`
	policy := func(arn, action string) string {
		return fmt.Sprintf(`{"PolicyName":"ReadOnly","Arn":%q,"Path":"/","PolicyVersionList":[{"IsDefaultVersion":true,"Document":%s}]}`, arn, strings.Replace(open, "s3:*", action, 1))
	}
	r, err := AWS(fmt.Appendf(nil, details, policy("arn:aws:iam::aws:policy/ReadOnly", "s3:GetObject")+","+policy("arn:aws:iam::123456789012:policy/ReadOnly", "s3:PutObject")), iam.FirstAccount)
	if err != nil {
		t.Fatal(err)
	}
	text := map[string]string{}
	for _, p := range r.Document.Policies {
		text[p.Name] = string(p.Document)
	}
	u := r.Document.Users
	if !strings.Contains(text[u[0].Policies[0]], "GetObject") || !strings.Contains(text[u[1].Policies[0]], "PutObject") {
		t.Errorf("%v\n%+v", text, u)
	}
	if want := []string{"arn:aws:iam::aws:policy/AdministratorAccess", "/x/Other"}; !slices.Equal(u[2].Policies, want) || r.Document.Source != "aws:123456789012" {
		t.Errorf("what is not in the file: %q", u[2].Policies)
	}
}

func TestAPartOfAnAccountSaysHowToGetTheRest(t *testing.T) {
	for field, want := range map[string]string{`"NextToken":"abc=="`: "--starting-token 'abc=='", `"IsTruncated":true,"Marker":"xyz"`: "--marker 'xyz'", `"NextToken":"a'; rm -rf ~"`: "details > rest.json"} {
		var in map[string]any
		text := `{"UserDetailList":[{"UserName":"a","Arn":"arn:aws:iam::123456789012:user/a"}],` + field + `}`
		if err := json.Unmarshal([]byte(text), &in); err != nil {
			t.Fatal(err)
		}
		r, err := AWS([]byte(text), iam.FirstAccount)
		if err != nil || len(r.Findings) == 0 || !r.Findings[0].Unsupported || !strings.Contains(r.Findings[0].Text, want) {
			t.Errorf("%s: %+v, %v", field, r, err)
		}
	}
}
