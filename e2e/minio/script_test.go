package minio

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/e2e/minio/internal/process"
)

// The contents of the site in testdata/site.
var (
	siteBuckets = []string{"backups", "payroll", "warehouse", "web-logs"}
	siteObjects = []string{"a.txt", "zdjęcia/b.jpg"}
	siteKeys    = []string{"ann", "bob", "carl", "dora", "erin", "nightly", "cleanup"}
)

// workplace is a copy of the site's files, with mc and doorward configured for one server.
type workplace struct {
	dir string
	env []string
}

func newWorkplace(t *testing.T, s *server) workplace {
	t.Helper()
	dir, home := t.TempDir(), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/site")); err != nil {
		t.Fatal(err)
	}
	bin, err := filepath.Abs(filepath.Dir(mcProgram))
	if err != nil {
		t.Fatal(err)
	}
	// Without a file, mc would configure aliases on the internet.
	config := fmt.Sprintf(`{"version":"10","aliases":{"site":{"url":%q,"accessKey":%q,"secretKey":%q,"api":"S3v4","path":"auto"}}}`, s.url, s.root.id, s.root.secret)
	if err := os.WriteFile(filepath.Join(home, "config.json"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	return workplace{dir, []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + home, "MC_CONFIG_DIR=" + home, "MC_UPDATE=off",
		"DOORWARD_ENDPOINT=" + s.url, "AWS_ACCESS_KEY_ID=" + s.root.id, "AWS_SECRET_ACCESS_KEY=" + s.root.secret,
	}}
}

// try runs shell commands until one fails, and returns their output.
func (w workplace) try(t *testing.T, commands string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-e", "-c", commands)
	cmd.Dir = w.dir
	cmd.Env = w.env
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (w workplace) run(t *testing.T, commands string) string {
	t.Helper()
	out, err := w.try(t, commands)
	if err != nil {
		t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return out
}

// startGateway starts a store with a gateway in front of MinIO, and returns both addresses as servers.
func startGateway(t *testing.T, backend *server) (store, gateway *server) {
	t.Helper()
	dir := t.TempDir()
	key := filepath.Join(dir, "backend.key")
	if err := os.WriteFile(key, []byte(backend.root.id+":"+backend.root.secret), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := process.StartDevFor(t, doorwardProgram, dir, "--backend", backend.url, "--backend-key-file", key, "--gateway", freeAddress(t))
	root := credential{id: dev.AccessKeyID, secret: dev.SecretAccessKey}
	return &server{url: dev.Endpoint, root: root}, &server{url: dev.Gateway, root: root}
}

// TestAScriptWithConvertedFilesDecidesAsAtMinIO follows the section "Convert your policy files" of the guide.
func TestAScriptWithConvertedFilesDecidesAsAtMinIO(t *testing.T) {
	minio := startMinIO(t, credential{id: "minioroot", secret: rand.Text()})
	for _, bucket := range siteBuckets {
		minio.put(t, "/"+bucket, nil)
		for _, object := range siteObjects {
			minio.put(t, "/"+bucket+"/"+object, []byte("content"))
		}
	}
	store, gateway := startGateway(t, minio)
	before, after := newWorkplace(t, minio), newWorkplace(t, gateway)
	after.env = append(after.env, "DOORWARD_ENDPOINT="+store.url)
	before.run(t, ". ./setup.sh; mc admin cluster iam export site")
	plan := store.command(t, "import", "minio", filepath.Join(before.dir, "site-iam-info.zip"), "--yes")
	store.command(t, "settings", "set", "manage_service_accounts=true")
	compareDecisions(t, "after the import", minio, gateway)

	for _, command := range []string{"attach site readwrite --user bob", "attach site writeonly --group editors"} {
		if out, err := after.try(t, "mc admin policy "+command); err == nil || !strings.Contains(out, "attach the built-in policy with `doorward ") {
			t.Errorf("%s: %v\n%s", command, err, out)
		}
	}

	const edit = `sed -i 's,backups/\*",&\, "arn:aws:s3:::web-logs/*",' policies/append-only.json`
	before.run(t, edit+"; . ./setup.sh")
	after.run(t, edit)
	if out := after.run(t, conversionCommands(t)); strings.Contains(out, "cannot be converted") {
		t.Fatal(out)
	}
	for _, name := range []string{"readonly", "readwrite", "writeonly"} {
		if !strings.Contains(plan, " minio-"+name+" ") {
			t.Fatalf("the plan lacks minio-%s:\n%s", name, plan)
		}
		after.run(t, strings.ReplaceAll(`sed -i 's/attach NAME/attach minio-NAME/' setup.sh; [ ! -e policies/NAME.json ] || mv policies/{,minio-}NAME.json`, "NAME", name))
	}
	after.run(t, ". ./setup.sh")
	compareDecisions(t, "after the script", minio, gateway)

	for _, name := range []string{"append-only", "audit", "photos", "minio-readwrite", "minio-writeonly"} {
		var info struct{ PolicyInfo struct{ Policy any } }
		decode(t, []byte(after.run(t, "mc --json admin policy info site "+name)), &info)
		after.wantFile(t, "policies/"+name+".json", info.PolicyInfo.Policy)
	}
	for _, key := range []string{"nightly", "cleanup"} {
		var info struct{ Policy any }
		decode(t, []byte(after.run(t, "mc --json admin accesskey info site "+key)), &info)
		after.wantFile(t, "key-policies/"+key+".json", info.Policy)
	}
}

// conversionCommands returns the guide's commands that convert the files.
func conversionCommands(t *testing.T) string {
	t.Helper()
	guide, err := os.ReadFile("../../docs/replace-minio.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)## Convert your policy files\n.*?```bash\n(.*?)```").FindSubmatch(guide)
	if block == nil {
		t.Fatal("the guide has no commands that convert files")
	}
	return string(block[1])
}

// compareDecisions sends each operation with each access key of the site to both servers.
func compareDecisions(t *testing.T, situation string, minio, gateway *server) {
	t.Helper()
	for _, key := range siteKeys {
		decisions := map[bool]int{}
		for _, q := range siteQuestions(key) {
			want := q.minio(t, minio)
			if got := q.minio(t, gateway); got != want {
				t.Errorf("%s: %s, %s on %s: MinIO allows it: %v, Doorward: %v", situation, key, q.action, q.name, want, got)
			}
			decisions[want]++
		}
		t.Logf("%s: MinIO allows %s %d requests and denies %d", situation, key, decisions[true], decisions[false])
		if len(decisions) < 2 {
			t.Errorf("%s: all decisions for %s are the same", situation, key)
		}
	}
}

func siteQuestions(key string) (all []question) {
	who := person{credential: credential{id: key, secret: "Invented-Secret-1"}}
	for _, op := range slices.Compact(slices.Clone(operations)) {
		for _, bucket := range siteBuckets {
			q := question{who: who, operation: op, name: bucket, source: "127.0.0.1", agent: "test"}
			if op.bucket {
				all = append(all, q)
				continue
			}
			for _, object := range siteObjects {
				q.name = bucket + "/" + object + op.suffix
				all = append(all, q)
			}
		}
	}
	return all
}

// wantFile compares a document that mc has read back with its file.
func (w workplace) wantFile(t *testing.T, name string, got any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, name))
	if err != nil {
		t.Fatal(err)
	}
	var want any
	decode(t, text, &want)
	sortNames(got)
	sortNames(want)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("mc reads %v back, but %s has %v", got, name, want)
	}
}

// sortNames sorts the lists in a document. MinIO exports them in any order, and an unchanged file leaves the imported document as it is.
func sortNames(value any) {
	switch value := value.(type) {
	case map[string]any:
		for _, member := range value {
			sortNames(member)
		}
	case []any:
		for _, element := range value {
			sortNames(element)
		}
		slices.SortFunc(value, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	}
}

func decode(t *testing.T, text []byte, into any) {
	t.Helper()
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
}
