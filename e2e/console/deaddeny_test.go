package console

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

// The archive has the data and the root key of `doorward dev`. Its bucket ledger has a Deny of s3:DeleteObject on the bucket's own ARN.
func TestABucketPolicyIsShownWithItsDeadDeny(t *testing.T) {
	tier.Long(t, tier.Console)
	dir := t.TempDir()
	stage.Unpack(t, "testdata/dead-deny-10b21ac0.tar.gz", dir)
	s := start(t, "--data", filepath.Join(dir, "data"))
	key, err := os.ReadFile(filepath.Join(dir, "root.json"))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(key, &s); err != nil {
		t.Fatal(err)
	}
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Buckets")
	b.visit("#/buckets/ledger/policy")
	b.see(`A Deny cannot match: statement 1, Action: "s3:DeleteObject" acts on an object`)
	b.visit("#/cluster")
	b.see("Buckets with a Deny that cannot match: ledger.")
}
