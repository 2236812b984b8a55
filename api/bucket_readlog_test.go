package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

func (w *world) enableAccessLog() {
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"`+v1.AccessLogAccounts+`0","name":"access-log"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/"+v1.AccessLogBucket, `{"account":"access-log"}`)
}

func (w *world) logReads(by credentials, bucket string, isOn bool) answer {
	return w.json(by, "PUT", "/v1/buckets/"+bucket+"/read-logging", fmt.Sprintf(`{"enabled":%t}`, isOn))
}

func (w *world) wantReadLog(situation string, want iam.Time) {
	w.t.Helper()
	var got iam.Time
	if b, exists := w.store.View().Bucket("photos"); exists {
		got = b.LogsReadsSince
	}
	if got != want {
		w.t.Errorf("%s: reads are logged since %d, want %d", situation, got, want)
	}
}

// newReadLogWorld has the bucket photos, whose reads are logged since the returned time.
func newReadLogWorld(t *testing.T) (*world, iam.Time) {
	w := newWorld(t)
	w.enableAccessLog()
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.want(w.logReads(w.root, "photos", true), 200, "")
	since := iam.At(w.now())
	w.pass(time.Minute)
	return w, since
}

func TestReadLoggingNeedsTheLogAndTheBucket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tenant := w.withAccount("physics")
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.wantText(w.logReads(w.root, "photos", true), "The access log is off")
	w.enableAccessLog()
	w.wantText(w.logReads(w.root, "fotos", true), "doorward bucket assign fotos")
	w.want(w.logReads(tenant, "photos", true), 404, "NoSuchEntity")
	w.want(w.logReads(tenant, "unrecorded", true), 404, "NoSuchEntity")
	w.want(w.json(w.root, "PUT", "/v1/buckets/photos/read-logging", `{}`), 400, "ValidationError")
	w.wantReadLog("after rejected calls", 0)

	older := newWorldAt(t, iam.ReadLogLevel-1, call.Config{})
	older.wantText(older.logReads(older.root, "photos", true), "from cluster version 21")
}

func TestUndoAndRestoreNeedThePermissionAndClaimNoEarlierReads(t *testing.T) {
	t.Parallel()
	w, since := newReadLogWorld(t)
	turnedOn, backup := w.newest(), w.backup("bucket/photos")
	w.tells(w.root, "about=bucket/photos", `"what":"read logging","before":"off","after":"on"`)
	denied := w.user("denied", allow("*", "*"), deny("doorward:SetReadLogging", "arn:aws:s3:::photos"))
	w.want(w.undo(denied, turnedOn), 403, "AccessDenied")
	w.want(w.direct(denied, "DELETE", "/photos", "", ""), 403, "AccessDenied")
	w.want(w.logReads(w.root, "photos", true), 200, "")
	w.wantReadLog("after denied calls and a repetition", since)

	w.mustUndo(w.root, turnedOn)
	turnedOff := w.newest()
	w.wantReadLog("after the undo", 0)
	w.want(w.undo(denied, turnedOff), 403, "AccessDenied")
	w.mustUndo(w.root, turnedOff)
	w.wantReadLog("after the second undo", iam.At(w.now()))

	w.want(w.s3(denied, "DELETE", "/photos", ""), 204, "")
	w.wantReadLog("after the bucket's deletion", 0)
	w.forget()
	w.pass(time.Minute)
	w.want(w.restore(denied, backup), 403, "AccessDenied")
	w.mustRestore(w.root, backup)
	w.wantReadLog("after the restore", iam.At(w.now()))
}

func TestOtherChangesOfABucketKeepItsReadLogging(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.enableAccessLog()
	w.withAccount("physics")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"000000000000"}`)
	backup := w.backup("bucket/photos")
	w.want(w.logReads(w.root, "photos", true), 200, "")
	since := iam.At(w.now())
	denied := w.user("denied", allow("*", "*"), deny("doorward:SetReadLogging", "*"))
	for _, step := range []struct {
		name string
		call func() answer
	}{
		{"a repeated creation", func() answer { return w.s3(denied, "PUT", "/photos", "") }},
		{"its rollback", func() answer { return w.direct(denied, "PUT", "/photos", "refused", "") }},
		{"a policy", func() answer {
			return w.s3(denied, "PUT", "/photos?policy", bucketPolicy("Deny", `"*"`, "s3:PutObject"))
		}},
		{"a restore of an earlier backup", func() answer { return w.restore(denied, backup) }},
		{"another owner", func() answer { return w.json(denied, "PUT", "/v1/buckets/photos", `{"account":"physics"}`) }},
		{"the owner's deletion", func() answer {
			return w.json(denied, "DELETE", "/v1/accounts/physics?cascade=true&take_buckets=true&keep_rules=true", "")
		}},
		{"the undo of that", func() answer { return w.undo(denied, w.newest()) }},
	} {
		if a := step.call(); a.status >= 300 {
			t.Errorf("%s: %d %s", step.name, a.status, a.body)
		}
		w.wantReadLog("after "+step.name, since)
	}
}

func TestASearchGetsTheTimeFromWhichReadsAreComplete(t *testing.T) {
	t.Parallel()
	w, since := newReadLogWorld(t)
	tenant := w.withAccount("physics")
	times := func(by credentials, query string) string {
		q := w.mustJSON(by, "GET", "/v1/access-log"+query, "")["query"].(map[string]any)
		return fmt.Sprint(q["reads_since"], " ", q["reads_complete"])
	}
	from := func(at iam.Time) string { return at.ISO() + " " + at.Add(iam.DefaultMaxStaleness*time.Second).ISO() }
	const none = "<nil> <nil>"
	for name, row := range map[string][2]string{
		"the bucket":      {times(w.root, "?bucket=photos"), from(since)},
		"all buckets":     {times(w.root, ""), from(since)},
		"another bucket":  {times(w.root, "?bucket=videos"), none},
		"another account": {times(tenant, "?bucket=photos"), none},
	} {
		if row[0] != row[1] {
			t.Errorf("%s: %s, want %s", name, row[0], row[1])
		}
	}
	w.store.machine.BeginEpoch(9, iam.At(w.now()), iam.ReadLogLevel)
	if got, want := times(w.root, "?bucket=photos"), from(iam.At(w.now())); got != want {
		t.Errorf("after a restore of the store: %s, want %s", got, want)
	}
}

func TestASearchGetsTheTimeAtWhichTheLoggingOfReadsHasEnded(t *testing.T) {
	t.Parallel()
	w, since := newReadLogWorld(t)
	w.withAccount("physics")
	w.want(w.logReads(w.root, "photos", false), 200, "")
	ended := since.ISO() + " " + iam.At(w.now()).ISO()
	w.pass(time.Hour)
	want := func(situation, query, want string) {
		t.Helper()
		q := w.mustJSON(w.root, "GET", "/v1/access-log"+query, "")["query"].(map[string]any)
		if got := fmt.Sprint(q["reads_since"], " ", q["reads_until"]); got != want {
			t.Errorf("%s: %s, want %s", situation, got, want)
		}
	}
	later := "since=" + iam.At(w.now().Add(-time.Minute)).ISO()
	want("all buckets", "", ended)
	want("all buckets in a later period", "?"+later, "<nil> <nil>")
	want("the bucket in a later period", "?bucket=photos&"+later, ended)
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"physics"}`)
	w.mustJSON(w.root, "DELETE", "/v1/accounts/physics?cascade=true&take_buckets=true&keep_rules=true", "")
	want("after two changes of the owner", "?bucket=photos", ended)
	w.want(w.logReads(w.root, "photos", true), 200, "")
	want("when it is on again", "?bucket=photos", iam.At(w.now()).ISO()+" <nil>")
}

// reportingHosts are sidecars with fixed reports.
type reportingHosts struct {
	nodeapi.NoSidecars
	all []nodeapi.Sidecar
}

func (h reportingHosts) Sidecars(context.Context) nodeapi.Sidecars {
	return nodeapi.Sidecars{Sidecars: h.all}
}

func TestTurningReadLoggingOnNamesTheHostsThatDoNotLog(t *testing.T) {
	t.Parallel()
	var hosts reportingHosts
	add := func(name string, level uint16, gateways ...iam.GatewayStatus) {
		status := iam.SidecarStatus{CertificateExpires: 1, Gateways: gateways}
		hosts.all = append(hosts.all, nodeapi.Sidecar{Name: name, Address: "host", Connected: name != "gone", Level: level, Status: status})
	}
	gateway := func(settings string) iam.GatewayStatus {
		return iam.GatewayStatus{Address: ":9000", Backend: "s3", Settings: settings}
	}
	const logs, current = "access_log.bucket=" + v1.AccessLogBucket, "&" + iam.ReadLogSupport + "="
	add("unlimited", 21, gateway(logs+current+"&access_log.keep_days=0"))
	add("short", 21, gateway(logs+current+"&access_log.keep_days=90"))
	add("long", 21, gateway(logs+current+"&access_log.keep_days=400"))
	add("old-gateway", 21, gateway(logs+"&access_log.keep_days="))
	add("old-sidecar", 20, gateway(logs+current))
	add("off", 21, gateway("access_log.bucket=none&access_log.keep_days=1"+current))
	add("library", 21, iam.GatewayStatus{Address: ":9000", Backend: iam.MiddlewareBackend})
	add("minio", 21)
	add("gone", 21)
	w := newWorldAs(t, call.Config{Sidecars: hosts})
	w.enableAccessLog()
	tenant := w.withAccount("physics")
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"physics"}`)

	a := w.logReads(w.root, "photos", true)
	w.wantText(a, `"keep_days":90`)
	warnings := a.header.Get("X-Doorward-Warnings")
	if !strings.Contains(warnings, "gap: library :9000, minio, off :9000.") || !strings.Contains(warnings, "upgraded: old-gateway :9000, old-sidecar :9000.") {
		t.Errorf("the operator's warnings: %s", warnings)
	}
	warnings = w.logReads(tenant, "photos", true).header.Get("X-Doorward-Warnings")
	if !strings.Contains(warnings, "write no access log") || strings.Contains(warnings, "minio") || strings.Contains(warnings, ":9000") {
		t.Errorf("the tenant's warnings: %s", warnings)
	}
}

func TestABucketWithoutARecordCanLogItsReads(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Stored: func(name string) (iam.Stored, bool) {
		return iam.Stored{Bucket: name, Account: account}, name == "photos"
	}})
	w.enableAccessLog()
	w.want(w.logReads(w.withAccount("physics"), "photos", true), 404, "NoSuchEntity")
	w.want(w.logReads(w.user("clerk", allow("doorward:SetReadLogging", "arn:aws:s3:::photos")), "photos", true), 200, "")
	turnedOn := w.newest()
	w.wantReadLog("with a new record", iam.At(w.now()))
	w.want(w.undo(w.user("denied", allow("*", "*"), deny("doorward:SetReadLogging", "*")), turnedOn), 403, "AccessDenied")
	w.mustUndo(w.root, turnedOn)
	w.wantReadLog("after the undo", 0)
}
