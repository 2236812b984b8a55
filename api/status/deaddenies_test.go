package status

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestAnUnchangedBucketPolicyIsLintedOnce(t *testing.T) {
	const account, buckets = "000000000000", 1000
	put := func(n int, suffix string) iam.Change {
		name := fmt.Sprintf("b%03d", n)
		document := `{"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::` + name + suffix + `"}}`
		return iam.Change{Bucket: &iam.Bucket{Name: name, Account: account, Policy: document}}
	}
	changes := []iam.Change{{Bucket: &iam.Bucket{Name: "plain", Account: account}}}
	for n := range buckets {
		changes = append(changes, put(n, ""))
	}
	linted := 0
	lint := func(document string) bool {
		linted++
		return hasDeadDeny(document)
	}
	var l denyLinter
	v := state.Empty().Apply(1, changes)
	l.listBuckets(v, account, lint)
	l.listBuckets(v, "111111111111", lint)
	v = v.Apply(2, []iam.Change{put(0, "/*")})
	c := checker{facts: &facts{withDeadDenies: l.listBuckets(v, account, lint)}}
	if linted != buckets+1 {
		t.Errorf("%d policies were linted, want %d", linted, buckets+1)
	}
	c.checkBucketPolicies()
	if len(c.checks) != 1 || !strings.Contains(c.checks[0].Detail, ": b001, b002, b003, b004, b005, and 994 more.") {
		t.Errorf("%+v", c.checks)
	}
}
