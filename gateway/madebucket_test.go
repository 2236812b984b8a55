package gateway

import (
	"errors"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestABucketThatAServerMadeHasAnOwner has two tenants at a server that tells its sidecar what it did.
func TestABucketThatAServerMadeHasAnOwner(t *testing.T) {
	t.Parallel()
	ours, _, us := tenant(t, "bucket makers")
	theirs, _, _ := tenant(t, "bucket takers")
	if _, err := client.Change(t.Context(), operator(t), v1.AssignBucket, v1.Owner{Account: "000000000000"}, v1.BucketName.Is("foreign-made")); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name, bucket string
		by           sigv4.Credentials
		gone         bool
		code         iam.Code
		owner        iam.AccountID // afterwards
	}{
		{"a new bucket", "server-made", ours, false, "", us},
		{"the same news again", "server-made", ours, false, "", us},
		{"the same name elsewhere", "server-made", theirs, false, iam.AccessDenied, us},
		{"its end, by somebody else", "server-made", theirs, true, iam.AccessDenied, us},
		{"its end", "server-made", ours, true, "", ""},
		{"a name that is free", "server-made", theirs, true, "", ""},
		{"a bucket of the operator", "foreign-made", ours, false, iam.AccessDenied, "000000000000"},
		{"an unknown access key", "server-made", sigv4.Credentials{AccessKeyID: "AKIANOBODY"}, false, iam.NoSuchEntity, ""},
		{"what is no bucket", "a/b", ours, false, iam.ValidationError, ""},
	} {
		settle(t)
		err := worldOf(t).authorizer.BucketChanged(t.Context(), step.bucket, step.by.AccessKeyID, step.gone)
		var owner iam.AccountID
		if b, ok := worldOf(t).node.View().Bucket(step.bucket); ok {
			owner = b.Account
		}
		if (err != nil) != (step.code != "") || err != nil && !errors.Is(err, &iam.Error{Code: step.code}) || owner != step.owner {
			t.Errorf("%s: %v, owner %q; want %q, %q", step.name, err, owner, step.code, step.owner)
		}
	}
}
