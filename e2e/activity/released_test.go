package activity

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
)

// trial is a running `doorward dev --s3`.
type trial struct {
	*site
	dev     *stage.BuiltIn
	program string
}

func startTrial(t *testing.T, doorward, dir string) *trial {
	dev := must(stage.StartBuiltIn(t.Context(), stage.Config{Doorward: doorward, Dir: dir}, "--sample"))
	t.Cleanup(func() { _ = dev.Close() })
	return &trial{dev: dev, program: doorward, site: &site{TB: t, dir: dir, root: clients.Credential{AccessKey: dev.AccessKey, Secret: dev.SecretKey}}}
}

func (r *trial) run(args string) string {
	r.Helper()
	return r.ok(clients.Run(r.Context(), clients.Site{Dir: r.dir}, r.root, r.program, append(strings.Fields(args), "--endpoint", r.dev.Endpoint, "--output", "json")...))
}

func (r *trial) s3api(as clients.Credential, args string) string {
	r.Helper()
	return r.ok(clients.Run(r.Context(), clients.Site{Dir: r.dir}, as, "/usr/bin/aws", append([]string{"--endpoint-url", r.dev.S3, "s3api"}, strings.Fields(args)...)...))
}

// describe returns what the stored data yields: objects with their attributes, the access log, and a suggestion from the access summary.
func (r *trial) describe() map[string]string {
	var found struct {
		Events []struct{ Time, Principal, Action, Bucket, Key string }
	}
	if err := json.NewDecoder(strings.NewReader(r.run("activity --user ann --limit 0 --gateway " + r.dev.S3))).Decode(&found); err != nil || len(found.Events) != 2 {
		r.Fatalf("ann's events: %+v, %v", found.Events, err)
	}
	var suggestion struct{ Documents json.RawMessage }
	if err := json.NewDecoder(strings.NewReader(r.run("policy suggest --user ann"))).Decode(&suggestion); err != nil || !strings.Contains(string(suggestion.Documents), "notes/") {
		r.Fatalf("the suggestion for ann: %s, %v", suggestion.Documents, err)
	}
	return map[string]string{
		"events":     string(must(json.Marshal(found))),
		"suggestion": string(suggestion.Documents),
		"attributes": r.s3api(r.root, "head-object --bucket notes --key 2026/a --query [ETag,ContentType,Metadata,VersionId]"),
		"tags":       r.s3api(r.root, "get-object-tagging --bucket notes --key 2026/a"),
		"versions":   r.s3api(r.root, "list-object-versions --bucket notes --query Versions[].[Key,VersionId,ETag,Size,IsLatest]"),
	}
}

// TestFilesOf81a96e48Open starts this build on a directory of that release, which has objects with extended attributes, access log
// objects and an access summary, and restores a backup that has a MAC.
func TestFilesOf81a96e48Open(t *testing.T) {
	tier.Long(t, tier.Fleet)
	t.Parallel()
	released := map[string]string{"doorward": releases.Doorward(t, "81a96e48"), "doorward-s3": releases.FileServer(t, "81a96e48")}
	requirePrograms(t, "/usr/bin/aws")
	dir, programs := must(os.MkdirTemp("", "trial")), t.TempDir()
	t.Cleanup(func() { os.RemoveAll(dir) })
	write := func(path string, content []byte, mode os.FileMode) {
		if err := os.WriteFile(path, content, mode); err != nil {
			t.Fatal(err)
		}
	}
	for name, path := range released {
		write(filepath.Join(programs, name), must(os.ReadFile(path)), 0o700)
	}
	write(filepath.Join(dir, "text"), []byte("a passphrase for the backup"), 0o600)

	old, ann := startTrial(t, filepath.Join(programs, "doorward"), dir), clients.Credential{AccessKey: "ann", Secret: "Correct-Horse-7"}
	old.run("user create ann --policy readwrite --secret-key " + ann.Secret)
	old.s3api(old.root, "create-bucket --bucket notes")
	old.s3api(old.root, "put-bucket-versioning --bucket notes --versioning-configuration Status=Enabled")
	old.s3api(ann, "put-object --bucket notes --key 2026/a")
	old.s3api(ann, "put-object --bucket notes --key 2026/a --body text --content-type text/csv --metadata author=ann --tagging class=draft")
	old.run("backup save backup.age --passphrase-file text")
	before := old.describe()
	if err := old.dev.Close(); err != nil {
		t.Fatal(err)
	}

	upgraded := startTrial(t, program("doorward"), dir)
	if after := upgraded.describe(); !reflect.DeepEqual(before, after) || !strings.Contains(after["tags"], "draft") {
		t.Errorf("the release returned %v\nthis build returns %v", before, after)
	}
	upgraded.run("user detach ann readwrite")
	upgraded.run("backup restore backup.age --passphrase-file text --only user/ann --yes") // which requires a valid MAC
	if shown := upgraded.run("user show ann"); !strings.Contains(shown, "readwrite") {
		t.Errorf("the restored user: %s", shown)
	}
}
