package backends

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

func startMinIOServer(t *testing.T) endpoint {
	key := newBackendKey()
	server, err := stage.StartMinIO(context.Background(), program(t, "minio"), shortTempDir(t), key)
	must(t, err)
	t.Cleanup(func() { _ = server.Kill() })
	return endpoint{server.URL, key}
}

func TestMovingABucketBackKeepsItsLifecycleRules(t *testing.T) {
	tier.Long(t, tier.Servers)
	t.Parallel()
	m := startMoveBetween(t, startMinIOServer(t), startMinIOServer(t))
	root := m.gateway.key
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).as(root)
	m.awaitReports(t, 2)
	rules := func(method, bucket string) request {
		return request{method: method, bucket: bucket, query: pairs("lifecycle", "")}
	}
	expire := func(bucket string, days int) {
		put := rules("PUT", bucket)
		put.body = fmt.Sprintf("<LifecycleConfiguration><Rule><ID>records</ID><Status>Enabled</Status>"+
			"<Filter><And><Prefix>2026/</Prefix><Tag><Key>class</Key><Value>a</Value></Tag></And></Filter>"+
			"<Expiration><Days>%d</Days></Expiration></Rule></LifecycleConfiguration>", days)
		wantStatus(t, gateway, put, 200, "")
	}
	// moveAway returns with a frozen bucket whose rule was edited at the second server.
	moveAway := func(bucket string, before, after int) {
		wantStatus(t, m.first, request{method: "PUT", bucket: bucket}, 200, "")
		m.command(t, "bucket assign %s 000000000000", bucket)
		expire(bucket, before)
		m.command(t, "bucket prepare %s ceph", bucket)
		m.command(t, "bucket freeze %s", bucket)
		m.command(t, "bucket switch %s ceph --accept hidden", bucket)
		wantStatus(t, m.second, rules("GET", bucket), 200, fmt.Sprintf("<Days>%d<", before))
		expire(bucket, after)
		m.command(t, "bucket freeze %s", bucket)
	}

	moveAway("longer", 30, 3650)
	m.wantFailure(t, root, "bucket compare longer main", "other-lifecycle")
	m.wantFailure(t, root, "bucket switch longer main --accept hidden", `delete the lifecycle rule "records" at main`)
	m.wantPlacement(t, "longer", "ceph true")
	wantStatus(t, m.first, rules("DELETE", "longer"), 204, "")
	m.command(t, "bucket switch longer main --accept hidden")
	wantStatus(t, gateway, rules("GET", "longer"), 200, "<Days>3650<")

	for _, c := range []struct {
		bucket, flags, output string
		before, after         int
	}{
		{"unchanged", "", "Applied: lifecycle", 30, 30},
		{"shorter", "--accept lifecycle", "lifecycle was not applied", 3650, 30},
		{"accepted", "--accept other-lifecycle", "lifecycle was not applied", 30, 3650},
	} {
		moveAway(c.bucket, c.before, c.after)
		out := m.command(t, "bucket switch %s main --accept hidden %s", c.bucket, c.flags)
		if !strings.Contains(out, c.output) || strings.Contains(out, "Applied:") != (c.before == c.after) {
			t.Errorf("%s: %s", c.bucket, out)
		}
		wantStatus(t, gateway, rules("GET", c.bucket), 200, fmt.Sprintf("<Days>%d<", c.before))
	}
}
