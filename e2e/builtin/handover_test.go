package builtin

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// startHandover returns the operator, who owns the bucket records, and the administrators of the tenants former and next.
func startHandover(t *testing.T) (admin terminal, tenants map[string]terminal) {
	admin, tenants = startTrial(t), map[string]terminal{}
	for _, name := range []string{"former", "next"} {
		admin.run(t, "account create "+name)
		tenants[name] = admin.addUser(t, name+"-admin", "--account "+name+" --policy readwrite")
		policy := admin.writePolicy(t, name, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`)
		admin.run(t, "policy create all --account "+name+" --document "+policy)
		admin.run(t, "policy attach all --account "+name+" --user "+name+"-admin")
	}
	admin.run(t, "bucket create records")
	wait.Until(t, "the gateway runs tasks", func() bool {
		return !strings.Contains(admin.run(t, "bucket assign records 000000000000 --delete-rules"), "No gateway")
	})
	return admin, tenants
}

func (u terminal) setRule(t *testing.T) {
	t.Helper()
	rule := types.LifecycleRule{Status: "Enabled", Filter: &types.LifecycleRuleFilter{}, Expiration: &types.LifecycleExpiration{Days: new(int32(1))}}
	_, err := u.newS3Client().PutBucketLifecycleConfiguration(t.Context(), &s3.PutBucketLifecycleConfigurationInput{
		Bucket: new("records"), LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: []types.LifecycleRule{rule}}})
	if err != nil {
		t.Fatal(err)
	}
}

func (u terminal) wantRule(t *testing.T, want bool) {
	t.Helper()
	_, err := u.newS3Client().GetBucketLifecycleConfiguration(t.Context(), &s3.GetBucketLifecycleConfigurationInput{Bucket: new("records")})
	if (err == nil) != want || err != nil && !strings.Contains(err.Error(), "NoSuchLifecycleConfiguration") {
		t.Fatalf("reading the rules returns %v", err)
	}
}

func TestATenantsRulesReachTheNextOwnerOnlyOnRequest(t *testing.T) {
	tier.CI(t)
	admin, tenants := startHandover(t)
	admin.setRule(t)
	admin.run(t, "bucket assign records former --delete-rules", "whose rules stay")
	tenants["former"].wantRule(t, true)

	admin.fail(t, "bucket assign records next", "lifecycle (1 rule)", `Days="1"`, "--delete-rules")
	tenants["former"].wantRule(t, true)
	admin.run(t, "bucket assign records next --keep-rules", "stay in effect")
	tenants["next"].wantRule(t, true)
	admin.run(t, "bucket assign records next --delete-rules")
	tenants["next"].wantRule(t, false)
	if out := admin.run(t, "bucket assign records former"); strings.Contains(out, "rules") {
		t.Error(out)
	}

	tenants["former"].setRule(t)
	const deletion = "account delete former --cascade --yes --take-buckets"
	admin.fail(t, deletion, "bucket records has lifecycle")
	tenants["former"].wantRule(t, true)
	admin.run(t, deletion+" --delete-rules")
	admin.wantRule(t, false)
}

func TestNoOtherCommandHandsOverATenantsPolicyOrRules(t *testing.T) {
	tier.CI(t)
	admin, tenants := startHandover(t)
	tenant := tenants["former"]
	admin.run(t, "bucket assign records former")
	undo := "undo --yes --account former " + strings.Fields(admin.run(t, "history -n 1 --account former"))[0]

	var caller v1.Caller
	tenant.decode(t, "whoami", &caller)
	policy := admin.writePolicy(t, "lasting", `{"Effect":"Allow","Principal":{"AWS":"`+string(caller.ARN)+`"},"Action":"s3:*","Resource":"arn:aws:s3:::records/*"}`)
	tenant.run(t, "bucket policy put records "+policy)
	admin.fail(t, undo, "allows access from outside account 000000000000", "doorward bucket assign records 000000000000")
	tenant.run(t, "bucket policy delete records")

	tenant.setRule(t)
	admin.fail(t, undo, "has rules of its present owner")
	admin.fail(t, "bucket delete records --yes --account former", "rules would apply", "doorward bucket assign records 000000000000")
	tenant.wantRule(t, true)

	admin.run(t, "bucket assign records former --delete-rules")
	admin.run(t, undo)
	admin.wantRule(t, false)
	if err := tenant.upload(t, "records", "planted"); err == nil {
		t.Error("the former owner can still upload")
	}
}
