package gateway

import (
	"slices"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/protocol"
)

func TestBothKindsOfSidecarReportTheLoggingOfReads(t *testing.T) {
	t.Parallel()
	_, member, account := tenant(t, "clinic")
	must := func(_ client.Meta, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	for _, bucket := range []string{"charts", "leaflets"} {
		must(client.Change(ctx, operator(t), v1.AssignBucket, v1.Owner{Account: account}, v1.BucketName.Is(bucket)))
	}
	must(client.Change(ctx, operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &portable.Limits{Storage: 5000}}, v1.AccountName.Is("clinic")))
	must(operator(t).EnableAccessLog(ctx, "log-of-reads"))
	must(client.Change(ctx, operator(t), v1.SetReadLogging, v1.ReadLogging{Enabled: new(true)}, v1.BucketName.Is("charts")))
	settle(t)

	on, off := protocol.ReadLog{IsOn: true, Quota: 5000}, protocol.ReadLog{}
	for name, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		for _, row := range []struct {
			method, target string
			header         []string
			want           []protocol.ReadLog // of the bucket, and of the source
		}{
			{"GET", "/charts/a", nil, []protocol.ReadLog{on, off}},
			{"GET", "/leaflets/a", nil, []protocol.ReadLog{off, off}},
			{"PUT", "/leaflets/a", []string{"X-Amz-Copy-Source", "charts/a"}, []protocol.ReadLog{off, on}},
		} {
			r := request(t, member, row.method, "http://127.0.0.1", row.target, sigv4.UnsignedPayload, nil, row.header...)
			r.RequestURI = row.target
			q := sidecar.FromHTTP(r)
			q.SourceRewritten, q.ScreensACLs = true, true
			var d sidecar.Decision
			decider.AuthorizeObjects(ctx, &q, &d, func(*sidecar.Decision) {})
			// An older gateway would throttle a read that has a storage quota.
			if !d.HasReadLogs || !slices.Equal([]protocol.ReadLog{d.ReadLog, d.SourceReadLog}, row.want) || row.method == "GET" && d.StorageQuota != 0 {
				t.Errorf("%s, %s %s: %+v", name, row.method, row.target, d)
			}
		}
	}
}
