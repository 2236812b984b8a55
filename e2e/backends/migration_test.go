package backends

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

var alice = sigv4.Credentials{AccessKeyID: "alice", Secret: "Correct-Horse-7"}

// exportUsers returns MinIO's export of a user alice. A real MinIO imports and exports it first.
func exportUsers(t *testing.T, server endpoint, isMinIO bool) []byte {
	var archive bytes.Buffer
	files := zip.NewWriter(&archive)
	for name, text := range map[string]string{
		"policies.json": `{"readwrite":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}]}}`,
		"groups.json":   "{}", "group_mappings.json": "{}", "svcaccts.json": "{}",
		"users.json":         `{"alice":{"secretKey":"` + alice.Secret + `","status":"enabled"}}`,
		"user_mappings.json": `{"alice":{"version":1,"policy":"readwrite"}}`,
	} {
		file, err := files.Create("iam-assets/" + name)
		must(t, err)
		_, err = io.WriteString(file, text)
		must(t, err)
	}
	must(t, files.Close())
	if !isMinIO {
		return archive.Bytes()
	}
	server.do(t, request{method: "PUT", bucket: "minio", key: "admin/v3/import-iam", body: archive.String()})
	wantObject(t, endpoint{server.url, alice}, "photos", "before")
	return []byte(server.do(t, request{method: "GET", bucket: "minio", key: "admin/v3/export-iam"}).body)
}

// writer creates, replaces and deletes objects at one gateway, and repeats each write until it is acknowledged, as clients do.
type writer struct {
	endpoint
	name         string
	acknowledged map[string]string // by key; empty for a deleted object
	writes       atomic.Int64
	rejections   atomic.Int64
}

func (w *writer) run(ctx context.Context, t *testing.T) {
	for n := 0; ctx.Err() == nil; n++ {
		r := request{method: "PUT", bucket: "photos", key: fmt.Sprint(w.name, n%40), body: fmt.Sprintf("%08d", n)}
		if n%7 == 0 {
			r.method, r.body = "DELETE", ""
		}
		got := w.try(t, r)
		for ; got.status == 503 && t.Context().Err() == nil; got = w.try(t, r) {
			w.rejections.Add(1)
		}
		if got.status/100 != 2 {
			t.Errorf("%v: %d %s", r, got.status, got.body)
			return
		}
		w.acknowledged[r.key] = r.body
		w.writes.Add(1)
	}
}

// TestLeavingAServerLosesNoWrite runs the commands of the guides, with writers at two gateways. The first server is MinIO
// in the suite servers, and otherwise versitygw.
func TestLeavingAServerLosesNoWrite(t *testing.T) {
	t.Parallel()
	stage.Require(t, "/usr/bin/rclone")
	isMinIO, dir := tier.IsSelected(t, tier.Servers), shortTempDir(t)
	start, name := stage.StartVersitygw, "versitygw"
	if isMinIO {
		start, name = stage.StartMinIO, "minio"
	}
	key := newBackendKey()
	old, err := start(context.Background(), program(t, name), dir, key)
	must(t, err)
	t.Cleanup(func() { _ = old.Kill() })
	m := startMove(t, endpoint{old.URL, key})
	gateways := []*restartableGateway{m.startRestartable(t, m.firstOnly...), m.startRestartable(t, m.firstOnly...)}
	plant(t, m.first, "photos", "before")
	m.first.do(t, request{method: "PUT", bucket: "photos", query: pairs("versioning", ""), body: versioningEnabled})
	for _, key := range awkwardKeys {
		m.first.do(t, request{method: "PUT", bucket: "photos", key: key, body: key})
	}
	must(t, os.WriteFile(filepath.Join(m.dir, "minio-iam-info.zip"), exportUsers(t, m.first, isMinIO), 0o600))
	blocks := slices.Concat(readCommands(t, "several-servers.md"), readCommands(t, "move-bucket.md"))
	// follow runs the guide up to the block with a text. A copy of a bucket in use may miss objects that are deleted meanwhile.
	follow := func(last string, mayFail bool) (out string) {
		t.Helper()
		for isLast := false; !isLast; blocks = blocks[1:] {
			if out, err = m.runShell(t, blocks[0]); err != nil && !mayFail {
				t.Fatalf("%s: %v: %s", blocks[0], err, out)
			}
			isLast = strings.Contains(blocks[0], last)
		}
		return out
	}

	if plan := follow("import minio", false); !strings.Contains(plan, "bucket policies") {
		t.Errorf("the plan does not mention bucket policies: %s", plan)
	}
	t.Run("bucket policy", func(t *testing.T) { testCopyOfABucketPolicy(t, m, gateways[0].url) })
	follow("backend add", false)
	for _, g := range gateways {
		g.restart(t, m.both...)
	}
	m.awaitReports(t, 4)
	writers := []*writer{{name: "a"}, {name: "b"}}
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	defer stop()
	for n, w := range writers {
		w.endpoint, w.acknowledged = gateways[n].as(alice), map[string]string{}
		writing.Go(func() { w.run(ctx, t) })
	}
	waitForEach := func(what string, counter func(*writer) *atomic.Int64, more int64) {
		for _, w := range writers {
			goal := counter(w).Load() + more
			wait.Until(t, what, func() bool { return counter(w).Load() >= goal })
		}
	}
	waitForEach("writes before the copy", func(w *writer) *atomic.Int64 { return &w.writes }, 50)
	if out := follow("bucket prepare", true); strings.Contains(out, "hides item/image") != isMinIO {
		t.Errorf("prepare printed %s", out)
	}
	for _, key := range awkwardKeys { // only the comparison finds these changes
		gateways[0].do(t, request{method: "PUT", bucket: "photos", key: key, body: key, header: pairs("X-Amz-Meta-State", "final")})
	}
	follow("bucket compare", true)
	follow("bucket freeze", false)
	waitForEach("rejected writes", func(w *writer) *atomic.Int64 { return &w.rejections }, 1)
	blocks[1] = strings.Replace(blocks[1], "hidden", "hidden,versions", 1)
	stop() // each writer finishes its pending write after the switch, and overwrites nothing else
	if out := follow("bucket switch", false); !strings.Contains(out, "Difference (versions)") {
		t.Errorf("the switch printed %s", out)
	}
	writing.Wait()
	follow("backend remove", false)
	must(t, old.Kill())

	gateways[0].restart(t, "--backend", m.second.url, "--backend-key-file", writeKey(t, m.second.key), "--backend-name", "ceph")
	last := gateways[0].as(alice)
	wantStatus(t, last, request{method: "GET", bucket: "photos", query: pairs("versioning", "")}, 200, "Enabled")
	for _, key := range awkwardKeys {
		if got := last.try(t, request{method: "GET", bucket: "photos", key: key}); got.body != key || got.header.Get("X-Amz-Meta-State") != "final" {
			t.Errorf("%q: %d %v %s", key, got.status, got.header, got.body)
		}
	}
	wantObject(t, last, "photos", "before")
	for _, w := range writers {
		for key, want := range w.acknowledged {
			if got := last.try(t, request{method: "GET", bucket: "photos", key: key}); want == "" && got.status != 404 || want != "" && got.body != want {
				t.Errorf("%s: %d %s, but %q was acknowledged", key, got.status, got.body, want)
			}
		}
	}
	plant(t, last, "videos", "after")
	if len(blocks) > 0 {
		t.Errorf("the guide has more commands: %q", blocks)
	}
}

// awkwardKeys have two Unicode forms of one name, characters that are special to lists of names, and an order that depends on the slash.
var awkwardKeys = []string{"caf\u00e9", "cafe\u0301", "two\nlines", "tab\there", "# comment", " space+plus%20 ", "*[a]", "d/e", "d.e", "d-e/f"}

func testCopyOfABucketPolicy(t *testing.T, m *moveSite, gateway string) {
	aws, err := exec.LookPath("aws")
	if err != nil {
		stage.Require(t, "/usr/bin/aws")
	}
	m.first.do(t, publicPolicy("photos"))
	if got := get(t, gateway+"/photos/list"); !strings.HasPrefix(got, "403") {
		t.Errorf("before the policy is copied: %s", got)
	}
	profile := fmt.Sprintf("[minio]\nregion=us-east-1\naws_access_key_id=%s\naws_secret_access_key=%s\n", m.first.key.AccessKeyID, m.first.key.Secret)
	must(t, os.WriteFile(filepath.Join(m.dir, "credentials"), []byte(profile), 0o600))
	blocks := readCommands(t, "import.md")
	block := blocks[slices.IndexFunc(blocks, func(b string) bool { return strings.Contains(b, "get-bucket-policy") })]
	block = strings.NewReplacer("http://127.0.0.1:9000", m.first.url, "aws s3api", "AWS_SHARED_CREDENTIALS_FILE=credentials "+aws+" s3api").Replace(block)
	if !strings.Contains(block, m.first.url) {
		t.Fatalf("the guide has another endpoint: %s", block)
	}
	if out, err := m.runShell(t, block); err != nil {
		t.Fatalf("%s: %v: %s", block, err, out)
	}
	if got := get(t, gateway+"/photos/list"); got != "200 before" {
		t.Errorf("after the policy is copied: %s", got)
	}
}
