package activity

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/lastaccess"
	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// trial is a running `doorward dev --s3`.
type trial struct {
	*site
	dev *stage.BuiltIn
}

func startTrial(t *testing.T, dir string) *trial {
	dev := must(stage.StartBuiltIn(t.Context(), stage.Config{Doorward: program("doorward"), Dir: dir}, "--sample"))
	t.Cleanup(func() { _ = dev.Close() })
	return &trial{dev: dev, site: &site{TB: t, dir: dir, root: clients.Credential{AccessKey: dev.AccessKey, Secret: dev.SecretKey}}}
}

func (r *trial) run(args string) string {
	r.Helper()
	return r.ok(clients.Run(r.Context(), clients.Site{Dir: r.dir}, r.root, program("doorward"), append(strings.Fields(args), "--endpoint", r.dev.Endpoint, "--output", "json")...))
}

func (r *trial) s3api(args string) string {
	r.Helper()
	return r.ok(clients.Run(r.Context(), clients.Site{Dir: r.dir}, r.root, "/usr/bin/aws", append([]string{"--endpoint-url", r.dev.S3, "s3api"}, strings.Fields(args)...)...))
}

// describe returns what the stored data yields: objects with their attributes, and the access log.
func (r *trial) describe() map[string]string {
	var found struct {
		Events []struct{ Time, Principal, Action, Bucket, Key string }
	}
	if err := json.NewDecoder(strings.NewReader(r.run("activity --user ann --since 2027-01-05 --until 2027-01-06 --limit 0 --gateway " + r.dev.S3))).Decode(&found); err != nil || len(found.Events) != 2 {
		r.Fatalf("ann's events: %+v, %v", found.Events, err)
	}
	return map[string]string{
		"events":     string(must(json.Marshal(found))),
		"attributes": r.s3api("head-object --bucket notes --key 2026/a --query [ETag,ContentType,Metadata,VersionId]"),
		"tags":       r.s3api("get-object-tagging --bucket notes --key 2026/a"),
		"versions":   r.s3api("list-object-versions --bucket notes --query Versions[].[Key,VersionId,ETag,Size,IsLatest]"),
	}
}

// TestFilesOf81a96e48Open starts this build on a directory of that release, which has objects with extended attributes, access log
// objects and an access summary, and restores a backup that has a MAC. In the archive, described.json has what the release returned.
func TestFilesOf81a96e48Open(t *testing.T) {
	t.Parallel()
	requirePrograms(t, "/usr/bin/aws")
	dir := must(os.MkdirTemp("", "trial"))
	t.Cleanup(func() { os.RemoveAll(dir) })
	stage.Unpack(t, "testdata/81a96e48.tar.gz", dir)
	var before map[string]string
	if err := json.Unmarshal(must(os.ReadFile(filepath.Join(dir, "described.json"))), &before); err != nil {
		t.Fatal(err)
	}
	checkArchivedSummary(t, filepath.Join(dir, "data", "node"))

	upgraded := startTrial(t, dir)
	if after := upgraded.describe(); !reflect.DeepEqual(before, after) || !strings.Contains(after["tags"], "draft") {
		t.Errorf("the release returned %v\nthis build returns %v", before, after)
	}
	upgraded.run("user detach ann readwrite")
	upgraded.run("backup restore backup.age --passphrase-file text --only user/ann --yes") // which requires a valid MAC
	if shown := upgraded.run("user show ann"); !strings.Contains(shown, "readwrite") {
		t.Errorf("the restored user: %s", shown)
	}
}

// checkArchivedSummary opens the access summary on the day after it was written, because a node discards old rows.
func checkArchivedSummary(t *testing.T, dir string) {
	service := must(lastaccess.Open(lastaccess.Config{
		Dir: dir, Log: slog.Default(), Others: func() []raft.Member { return nil },
		Now: func() time.Time { return time.Date(2027, 1, 6, 0, 0, 0, 0, time.UTC) },
	}))
	table, _ := service.AccessSummary(t.Context())
	summary, _ := table.ChangedAfter(0)
	hasUpload := func(p iam.PrincipalAccess) bool {
		return p.Principal.Ref.Name == "ann" && slices.ContainsFunc(p.Rows, func(r iam.AccessRow) bool { return r.Action == "s3:PutObject" && r.Bucket == "notes" })
	}
	if !slices.ContainsFunc(summary.Principals, hasUpload) {
		t.Errorf("the summary lacks ann's uploads: %v", summary.Principals)
	}
}
