package accesslog

import (
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// countAdmitted sends requests without a key until one is throttled.
func (f *flooder) countAdmitted(account iam.AccountID, operation s3.Operation) (admitted int) {
	for ; admitted < 5000; admitted++ {
		r := requestOf(account, v1.EventWrite, "", f.pass(0))
		r.Decision.StorageQuota = 1
		var ok bool
		if r.Reservation, ok = f.log.Reserve(r.Decision, operation, 1, 0); !ok {
			break
		}
		f.log.Record(r)
	}
	return admitted
}

func TestBucketSettingsHaveASecondBudget(t *testing.T) {
	t.Parallel()
	f := newFlooder()
	f.countAdmitted(physics, s3.OpPutBucketTagging) // within the first budget
	for _, step := range []struct {
		name      string
		pause     time.Duration
		account   iam.AccountID
		operation s3.Operation
		want      int
	}{
		{"deletions of objects cannot use it", 0, physics, s3.OpDeleteObjects, 0},
		{"it is full when the first is used up", 0, physics, s3.OpDeleteBucketLifecycle, 1000},
		{"all settings share it", 0, physics, s3.OpDeleteBucketPolicy, 0},
		{"another account has its own", 0, chemistry, s3.OpDeleteBucketPolicy, 1000},
		{"it refills in a day", 6*time.Hour + time.Second, physics, s3.OpPutBucketPolicy, 250},
		{"the refill stops when it is full", 72 * time.Hour, physics, s3.OpPutBucketPolicy, 1000},
	} {
		f.pass(step.pause)
		f.flood(t, step.account, 1)
		if got := f.countAdmitted(step.account, step.operation); got != step.want {
			t.Errorf("%s: %d requests are admitted, want %d", step.name, got, step.want)
		}
	}
}
