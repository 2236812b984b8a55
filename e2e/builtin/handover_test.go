package builtin

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

func TestATenantsRulesReachTheNextOwnerOnlyOnRequest(t *testing.T) {
	tier.CI(t)
	admin, bucket := startTrial(t), new("records")
	tenants := map[string]terminal{}
	for _, name := range []string{"former", "next"} {
		admin.run(t, "account create "+name)
		tenants[name] = admin.addUser(t, name+"-admin", "--account "+name+" --policy readwrite")
		policy := admin.writePolicy(t, name, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`)
		admin.run(t, "policy create all --account "+name+" --document "+policy)
		admin.run(t, "policy attach all --account "+name+" --user "+name+"-admin")
	}
	setRule := func(owner terminal) {
		t.Helper()
		rule := types.LifecycleRule{Status: "Enabled", Filter: &types.LifecycleRuleFilter{}, Expiration: &types.LifecycleExpiration{Days: new(int32(1))}}
		_, err := owner.newS3Client().PutBucketLifecycleConfiguration(t.Context(), &s3.PutBucketLifecycleConfigurationInput{
			Bucket: bucket, LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: []types.LifecycleRule{rule}}})
		if err != nil {
			t.Fatal(err)
		}
	}
	wantRule := func(owner terminal, want bool) {
		t.Helper()
		_, err := owner.newS3Client().GetBucketLifecycleConfiguration(t.Context(), &s3.GetBucketLifecycleConfigurationInput{Bucket: bucket})
		if (err == nil) != want || err != nil && !strings.Contains(err.Error(), "NoSuchLifecycleConfiguration") {
			t.Fatalf("reading the rules returns %v", err)
		}
	}
	admin.run(t, "bucket create records")
	wait.Until(t, "the gateway runs tasks", func() bool {
		return !strings.Contains(admin.run(t, "bucket assign records 000000000000 --delete-rules"), "No gateway")
	})
	setRule(admin)
	admin.run(t, "bucket assign records former --delete-rules", "whose rules stay")
	wantRule(tenants["former"], true)

	admin.fail(t, "bucket assign records next", "lifecycle (1 rule)", `Days="1"`, "--delete-rules")
	wantRule(tenants["former"], true)
	admin.run(t, "bucket assign records next --keep-rules", "stay in effect")
	wantRule(tenants["next"], true)
	admin.run(t, "bucket assign records next --delete-rules")
	wantRule(tenants["next"], false)
	if out := admin.run(t, "bucket assign records former"); strings.Contains(out, "rules") {
		t.Error(out)
	}

	setRule(tenants["former"])
	const deletion = "account delete former --cascade --yes --take-buckets"
	admin.fail(t, deletion, "bucket records has lifecycle")
	wantRule(tenants["former"], true)
	admin.run(t, deletion+" --delete-rules")
	wantRule(admin, false)
}
