package backends

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

func ruleFor(prefix string) string {
	return "<LifecycleConfiguration><Rule><ID>scratch</ID><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter>" +
		"<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
}

func putRule(prefix string) request {
	return object("PUT", "lab", ruleFor(prefix)).with("lifecycle", "")
}

var getRules = object("GET", "lab", "").with("lifecycle", "")

func TestTheBuiltInServerStoresOnlyRulesThatTheirAuthorCouldApply(t *testing.T) {
	t.Parallel()
	s := startSite(t, "--s3")
	s.gateway.do(t, object("PUT", "lab", ""))
	author := s.createUser(t, "author", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"},`+
		`{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::lab/results/*"}]}`)
	author.want(t, putRule(""), 403, "s3:DeleteObject")
	author.want(t, getRules, 404, "NoSuchLifecycleConfiguration")
	author.want(t, putRule("tmp/"), 200)
	author.want(t, getRules, 200, "tmp/")
}

func TestRulesAreSetBesideThePreviousRelease(t *testing.T) {
	t.Parallel()
	release, server := releases.Doorward(t), startBuiltInServer(t)
	server.do(t, object("PUT", "lab", ""))
	flags := []string{"--backend", server.url, "--backend-key-file", writeKey(t, server.key)}
	dev, err := stage.StartDev(t.Context(), stage.Config{Doorward: release, Dir: shortTempDir(t)}, flags...)
	must(t, err)
	t.Cleanup(func() { _ = dev.Close() })
	released := &site{dev: dev, gateway: endpoint{dev.S3, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKey), Secret: dev.SecretKey}}}
	gateway := released.startGateway(t, flags...)

	released.gateway.want(t, putRule("old/"), 200)
	server.want(t, getRules, 200, "old/")
	gateway.want(t, putRule("new/"), 200) // with the sidecar of the release
	server.want(t, getRules, 200, "new/")
}

func TestTheAWSCLIManagesLifecycleRules(t *testing.T) {
	tier.Long(t, tier.Clients)
	t.Parallel()
	stage.Require(t, "aws")
	s := startSite(t, "--s3")
	s.gateway.do(t, object("PUT", "lab", ""))
	const rules = `{"Rules":[{"ID":"scratch","Status":"Enabled","Filter":{"Prefix":"tmp/"},"Expiration":{"Days":7}},` +
		`{"Status":"Enabled","Filter":{},"NoncurrentVersionExpiration":{"NoncurrentDays":30,"NewerNoncurrentVersions":2}}]}`
	for _, step := range []struct{ command, want string }{
		{"put-bucket-lifecycle-configuration --lifecycle-configuration " + rules, "all_storage_classes_128K"},
		{"put-bucket-lifecycle-configuration --lifecycle-configuration " + strings.Replace(rules, `"Days":7`, `"Date":"2030-01-01"`, 1), "NotImplemented"},
		{"get-bucket-lifecycle-configuration --output text --query Rules[].[Expiration.Days,NoncurrentVersionExpiration.NoncurrentDays]", "7\tNone\nNone\t30\n"},
		{"delete-bucket-lifecycle", ""},
		{"get-bucket-lifecycle-configuration", "NoSuchLifecycleConfiguration"},
	} {
		aws := exec.CommandContext(t.Context(), "aws", strings.Fields("--endpoint-url "+s.gateway.url+" s3api "+step.command+" --bucket lab")...)
		aws.Env = append(s.environment(t, s.gateway.key), "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true")
		if out, err := aws.CombinedOutput(); !strings.Contains(string(out), step.want) {
			t.Errorf("%s: %v: %s", step.command, err, out)
		}
	}
}
