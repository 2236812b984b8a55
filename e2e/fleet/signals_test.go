package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	api "github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/releases"
)

// A node of the previous release takes a sidecar without these signals for an older one: it stops demanding a gateway's attestation,
// and reports gaps. Here it learns of a sidecar of this build, first directly, and then from a node of this build.
func TestTheReleaseReceivesTheSignalsOfASidecar(t *testing.T) {
	release, now := releases.Doorward(t), binary(t, "doorward")
	t.Parallel()
	s := openFilled(t, release, iam.MinimumLevel, 0)
	tenant, _, err := api.Do(t.Context(), s.client(0), v1.CreateAccount, v1.AccountChange{Name: new("physics")})
	s.must(err)
	check := func() error {
		sidecars, err := api.Get(t.Context(), s.client(2), v1.ListSidecars)
		if len(sidecars.SilentNodes) > 0 || len(sidecars.Sidecars) != 1 || !sidecars.Sidecars[0].Connected {
			return fmt.Errorf("the sidecars are %+v: %v", sidecars, err)
		}
		out, err := s.Doorward(t.Context(), 2, "policy", "suggest", "--role", "sso", "--output", "json")
		if err != nil || strings.Contains(out, "too old") {
			return fmt.Errorf("the suggestion: %s, %v", out, err)
		}
		out, err = s.Doorward(t.Context(), 2, "policy", "unused", "--output", "json")
		var unused struct {
			Silent []string `json:"silent_sidecars"`
		}
		if err != nil || json.NewDecoder(strings.NewReader(out)).Decode(&unused) != nil || len(unused.Silent) > 0 {
			return fmt.Errorf("the unused permissions: %s, %v", out, err)
		}
		return nil
	}
	wantAttestation := func(bucket string) {
		t.Helper()
		until(t, check)
		_, err := clientOf(s.API(2), string(tenant.Key), tenant.Secret).CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucket)})
		if err == nil || !strings.Contains(err.Error(), "send the request to the address of its gateway") {
			t.Errorf("the bucket %s is created without a gateway: %v", bucket, err)
		}
	}
	s.must(s.ReplaceSidecar(t.Context(), now))
	wantAttestation("directly")

	// The sidecar must not follow the last node of the release.
	for node := range 2 {
		s.must(s.ReplaceNode(t.Context(), node, now))
	}
	s.must(s.StopNode(2))
	until(t, func() error {
		sidecars, err := api.Get(t.Context(), s.client(0), v1.ListSidecars)
		if len(sidecars.Sidecars) == 0 || !sidecars.Sidecars[0].Connected {
			return fmt.Errorf("the sidecars are %+v: %v", sidecars, err)
		}
		return nil
	})
	s.startNodes(2)
	wantAttestation("forwarded")
}
