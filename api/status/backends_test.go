package status

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestOnlyListingsOfTheSamePeriodRevealAnotherServer(t *testing.T) {
	seen := func(digest uint64, since, until, age uint32) *iam.GatewayStatus {
		return &iam.GatewayStatus{Buckets: digest, BucketsSince: since, BucketsUntil: until, Age: age}
	}
	for name, row := range map[string]struct {
		a, b *iam.GatewayStatus
		want bool
	}{
		"the same buckets":                      {seen(7, 600, 5, 0), seen(7, 600, 5, 0), false},
		"different buckets for minutes":         {seen(7, 600, 5, 0), seen(8, 120, 2, 3), true},
		"one has just seen a new bucket":        {seen(7, 600, 8, 0), seen(8, 2, 2, 0), false},
		"one has not listed since the creation": {seen(7, 600, 300, 0), seen(8, 200, 2, 0), false},
		"its report is from before it":          {seen(7, 600, 0, 25), seen(8, 30, 0, 0), false},
	} {
		if isAnotherServer(row.a, row.b) != row.want || isAnotherServer(row.b, row.a) != row.want {
			t.Errorf("%s: want %v", name, row.want)
		}
	}
}
