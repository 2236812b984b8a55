package clients_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
)

// TestRealWorkloadsRunUnderTheirSuggestedPolicy runs awscli, rclone and restic twice with full access, and then with other files
// under the policy that was suggested. Replay must predict the effect of that change and of a further restriction.
func TestRealWorkloadsRunUnderTheirSuggestedPolicy(t *testing.T) {
	tier.Long(t, tier.Clients)
	requireAll(t)
	t.Parallel()
	site, root := startDevGateway(t)
	ctx, job := t.Context(), clients.Credential{AccessKey: "job", Secret: "Correct-Horse-7"}
	write := func(name, text string) string {
		name = filepath.Join(site.Dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	doorward := func(into any, args ...string) {
		t.Helper()
		out := clients.Doorward(ctx, site, root, append(args, "-o", "json")...)
		must(t, out)
		_, object, _ := strings.Cut(out.Output, "{") // messages may precede and follow it
		if err := json.NewDecoder(strings.NewReader("{" + object)).Decode(into); err != nil {
			t.Fatalf("%v: %s", err, out.Output)
		}
	}
	aws := func(args ...string) clients.Outcome {
		return clients.Run(ctx, site, job, "/usr/bin/aws", append([]string{"--endpoint-url", site.S3, "s3"}, args...)...)
	}
	workload := func(run int) {
		t.Helper()
		folder := fmt.Sprintf("run%d", run)
		file := write(fmt.Sprintf("%s/report-%c.csv", folder, 'a'+run), fmt.Sprint("run ", run))
		write(fmt.Sprintf("%s/2026-12-2%d/part.log", folder, run), "log")
		must(t, aws("cp", file, "s3://work/exports/"))
		must(t, aws("mv", "s3://work/exports/"+filepath.Base(file), "s3://work/done/"))
		must(t, clients.Rclone(ctx, site, job, "sync", folder, "remote:work/mirror"))
		must(t, clients.Restic(ctx, site, job, "work/host1", "backup", folder))
	}
	must(t, clients.MakeBucket(ctx, site, root, "work"))
	doorward(new(any), "policy", "create", "job", write("wide.json", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}`))
	doorward(new(any), "user", "create", "job", "--secret-key-file", write("job.secret", job.Secret), "--policy", "job")
	must(t, clients.Restic(ctx, site, job, "work/host1", "init"))
	must(t, clients.Rclone(ctx, site, job, "copy", filepath.Dir(write("old/2026-12-19/stale.log", "old")), "remote:work/mirror/2026-12-19"))
	must(t, clients.Rclone(ctx, site, job, "copy", write("old/stale.csv", "old"), "remote:work/mirror"))
	workload(0)
	workload(1) // a name is widened only if it has varied
	must(t, clients.Rclone(ctx, site, job, "lsf", "remote:work/last"))

	var s v1.Suggestion
	doorward(&s, "policy", "suggest", "--user", "job")
	if !slices.ContainsFunc(s.Access, func(a v1.SuggestedAccess) bool { return strings.HasPrefix(a.Resource, "work/last/") }) {
		t.Errorf("the last request is missing: %+v", s.Access)
	}
	if len(s.Documents) != 1 || len(s.Gaps) > 0 {
		t.Fatalf("%+v", s)
	}
	t.Log(s.Documents[0])
	var report v1.ReplayReport
	doorward(&report, "policy", "update", "job", write("narrow.json", s.Documents[0]), "--replay")
	if report.Verdict != v1.VerdictUnaffected || report.Unaffected == 0 {
		t.Errorf("the replay of the suggestion: %+v", report)
	}
	doorward(new(any), "policy", "update", "job", "narrow.json")
	workload(2)
	var denied v1.Refused
	doorward(&denied, "denied")
	if len(denied.Requests) > 0 { // including requests whose denial a client ignores
		t.Errorf("denied under the suggested policy: %+v", denied.Requests)
	}
	if out := aws("cp", "wide.json", "s3://work/elsewhere/"); out.OK {
		t.Error("an upload outside the observed folders is allowed")
	}

	bucketPolicy := write("bucket.json", `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::work/exports/*"}]}`)
	doorward(&report, "bucket", "policy", "put", "work", bucketPolicy, "--replay")
	if len(report.Findings) == 0 || slices.ContainsFunc(report.Findings, func(f v1.ReplayFinding) bool {
		return f.Verdict != v1.VerdictDenied || f.Name != "job" || f.Action != "s3:PutObject" || !strings.HasPrefix(f.Resource, "work/exports/")
	}) {
		t.Errorf("the replay of the bucket policy: %+v", report)
	}
	doorward(new(any), "bucket", "policy", "put", "work", bucketPolicy)
	if out := aws("cp", "run0/report-a.csv", "s3://work/exports/"); out.OK || !strings.Contains(out.Output, "AccessDenied") {
		t.Errorf("the upload that the replay called denied: %s", out.Output)
	}
	must(t, clients.Rclone(ctx, site, job, "sync", "run0", "remote:work/mirror"))
}
