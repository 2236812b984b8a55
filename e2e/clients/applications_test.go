package clients_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/internal/tier"
)

// application is a real program with the permissions that its manual names.
type application struct {
	program string // full path
	folder  string // of its grant; empty: the whole bucket
	// statements are those of the manual's policy. @ stands for the bucket's ARN.
	statements string
	run        func(*testing.T, deployment)
}

// deployment is an application's bucket and key at a gateway.
type deployment struct {
	clients.Site
	key    clients.Credential
	bucket string
}

// applications are keyed by their user in docs/applications.md.
var applications = map[string]application{
	"registry": {program: "/usr/bin/docker-registry", run: runRegistry, statements: `
		{"Effect":"Allow","Action":["s3:ListBucket","s3:GetBucketLocation","s3:ListBucketMultipartUploads"],"Resource":"@"},
		{"Effect":"Allow","Action":["s3:PutObject","s3:GetObject","s3:DeleteObject","s3:ListMultipartUploadParts","s3:AbortMultipartUpload"],"Resource":"@/*"}`},
	"pgbackrest": {program: "/usr/bin/pgbackrest", folder: "repo/", run: runPgBackRest, statements: `
		{"Effect":"Allow","Action":"s3:ListBucket","Resource":"@","Condition":{"StringEquals":{"s3:prefix":["","repo"],"s3:delimiter":"/"}}},
		{"Effect":"Allow","Action":"s3:ListBucket","Resource":"@","Condition":{"StringLike":{"s3:prefix":"repo/*"}}},
		{"Effect":"Allow","Action":["s3:PutObject","s3:PutObjectTagging","s3:GetObject","s3:GetObjectVersion","s3:DeleteObject"],"Resource":"@/repo/*"}`},
	"restic": {program: "/usr/bin/restic", run: runRestic, statements: `
		{"Effect":"Allow","Action":["s3:DeleteObject","s3:GetObject","s3:PutObject"],"Resource":"@/*"},
		{"Effect":"Allow","Action":["s3:ListBucket","s3:GetBucketLocation"],"Resource":"@"}`},
	"rclone": {program: "/usr/bin/rclone", run: runRclone, statements: `
		{"Effect":"Allow","Action":["s3:ListBucket","s3:DeleteObject","s3:GetObject","s3:PutObject","s3:PutObjectAcl"],"Resource":["@/*","@"]},
		{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"arn:aws:s3:::*"}`},
}

func TestRealApplicationsWorkThroughTheGateway(t *testing.T) {
	tier.Long(t, tier.Clients)
	site, root := startDevGateway(t)
	for name, app := range applications {
		t.Run(name+"/manual", func(t *testing.T) {
			requireProgram(t, app.program)
			d := deploy(t, site, root, name+"-manual")
			file := filepath.Join(d.Dir, "policy.json")
			writeFile(t, file, []byte(`{"Version":"2012-10-17","Statement":[`+strings.ReplaceAll(app.statements, "@", "arn:aws:s3:::"+d.bucket)+`]}`))
			must(t, clients.Doorward(t.Context(), site, root, "policy", "create", d.bucket, "--document", file))
			must(t, clients.Doorward(t.Context(), site, root, "user", "attach", d.key.AccessKey, d.bucket))
			awaitAccess(t, d, step{method: "DELETE", target: "/" + d.bucket + "/" + app.folder + "probe"})
			app.run(t, d)
		})
		t.Run(name+"/grant", func(t *testing.T) {
			requireProgram(t, app.program)
			d := deploy(t, site, root, name+"-grant")
			grant := []string{"user", "grant", d.key.AccessKey, "--bucket", d.bucket, "--access", "read,write,delete"}
			if app.folder != "" {
				grant = append(grant, "--prefix", app.folder)
			}
			must(t, clients.Doorward(t.Context(), site, root, grant...))
			awaitAccess(t, d, step{method: "DELETE", target: "/" + d.bucket + "/" + app.folder + "probe"})
			app.run(t, d)
		})
	}
}

// A file of 9 MB is moved in parts, for which the AWS CLI reads its tags and sends them with the new upload.
func TestTheAWSCLIListsAndMovesWithAGrant(t *testing.T) {
	requireProgram(t, "/usr/bin/aws")
	site, root := startDevGateway(t)
	d := deploy(t, site, root, "team")
	createBucket(t, site, root, "secret-project")
	must(t, clients.Doorward(t.Context(), site, root, "user", "grant", "team", "--bucket", "team", "--prefix", "2026/", "--access", "read,write,delete"))
	awaitAccess(t, d, step{method: "DELETE", target: "/team/2026/probe"})
	aws := func(args ...string) clients.Outcome {
		return clients.Run(t.Context(), d.Site, d.key, "/usr/bin/aws", append([]string{"--endpoint-url", site.S3}, args...)...)
	}
	if got := aws("s3", "ls"); !got.OK || !strings.Contains(got.Output, " team\n") || strings.Contains(got.Output, "secret-project") {
		t.Errorf("aws s3 ls: %s", got.Output)
	}
	writeFile(t, filepath.Join(d.Dir, "large"), randomBytes(9<<20))
	must(t, aws("s3api", "put-object", "--bucket", "team", "--key", "2026/a", "--body", "large", "--tagging", "class=draft"))
	must(t, aws("s3", "mv", "s3://team/2026/a", "s3://team/2026/b"))
	if got := aws("s3api", "get-object-tagging", "--bucket", "team", "--key", "2026/b"); !got.OK || !strings.Contains(got.Output, "draft") {
		t.Errorf("the tags of the moved object: %s", got.Output)
	}
	refused(t, "a move out of the folder", aws("s3", "mv", "s3://team/2026/b", "s3://team/b"), "AccessDenied")
}

func runRestic(t *testing.T, d deployment) {
	content := randomBytes(1 << 20)
	writeFile(t, filepath.Join(d.Dir, "data", "file"), content)
	for _, args := range [][]string{{"init"}, {"backup", "data"}, {"restore", "latest", "--target", "restored"}, {"forget", "--prune", "latest"}} {
		must(t, clients.Restic(t.Context(), d.Site, d.key, d.bucket, args...))
	}
	checkFile(t, filepath.Join(d.Dir, "restored", "data", "file"), content)
	if packs := listKeys(t, d, "data/"); len(packs) > 0 {
		t.Errorf("left after pruning: %q", packs)
	}
}

func runRclone(t *testing.T, d deployment) {
	rclone := func(args ...string) string {
		t.Helper()
		got := clients.Rclone(t.Context(), d.Site, d.key, args...)
		must(t, got)
		return got.Output
	}
	content, remote := randomBytes(6<<20), "remote:"+d.bucket
	writeFile(t, filepath.Join(d.Dir, "data", "large"), content)
	writeFile(t, filepath.Join(d.Dir, "data", "small"), []byte("small"))
	if got := strings.Fields(rclone("lsf", "remote:")); len(got) != 1 || got[0] != d.bucket+"/" {
		t.Errorf("buckets: %q", got)
	}
	rclone("sync", "--s3-upload-cutoff", "5M", "data", remote+"/a")
	rclone("move", remote+"/a", remote+"/b")
	rclone("copy", remote+"/b", "restored")
	checkFile(t, filepath.Join(d.Dir, "restored", "large"), content)
	rclone("delete", remote+"/b")
	if keys := listKeys(t, d, ""); len(keys) > 0 {
		t.Errorf("left after deleting: %q", keys)
	}
}

// deploy creates a bucket and a user without permissions, both with the same name.
func deploy(t *testing.T, site clients.Site, root clients.Credential, name string) deployment {
	t.Helper()
	createBucket(t, site, root, name)
	site.Dir = t.TempDir()
	return deployment{Site: site, bucket: name, key: createUser(t, site, root, "user", "create", name, "--generate")}
}

// createUser runs a `doorward user create --generate` command and returns the key.
func createUser(t *testing.T, site clients.Site, root clients.Credential, args ...string) clients.Credential {
	t.Helper()
	got := clients.Doorward(t.Context(), site, root, append(args, "--output", "json")...)
	must(t, got)
	var made struct {
		ID     string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	if err := json.NewDecoder(strings.NewReader(got.Output[max(0, strings.Index(got.Output, "{")):])).Decode(&made); err != nil {
		t.Fatalf("%v: %s", err, got.Output)
	}
	return clients.Credential{AccessKey: made.ID, Secret: made.Secret}
}

func createBucket(t *testing.T, site clients.Site, root clients.Credential, name string) {
	t.Helper()
	if got := signedBody(t, signer(root), site.S3, http.MethodPut, "/"+name); got != "200" {
		t.Fatalf("creating bucket %s: %s", name, got)
	}
}

func requireProgram(t *testing.T, program string) {
	t.Helper()
	if _, err := os.Stat(program); err == nil {
		return
	}
	if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
		t.Fatalf("%s is not installed; .ci/packages lists what is needed", program)
	}
	t.Skipf("NOT TESTED: %s is not installed; .ci/packages lists what is needed", program)
}

func randomBytes(size int) []byte {
	content := make([]byte, size)
	rand.Read(content)
	return content
}

func writeFile(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

func checkFile(t *testing.T, name string, want []byte) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s differs from the original: %d bytes, want %d; %v", name, len(got), len(want), err)
	}
}

// restic sends HeadBucket first, which the gateway answers for a user with a folder.
func TestResticWorksInAGrantedFolder(t *testing.T) {
	requireProgram(t, "/usr/bin/restic")
	site, root := startDevGateway(t)
	d := deploy(t, site, root, "hosts")
	must(t, clients.Doorward(t.Context(), site, root, "user", "grant", "hosts", "--bucket", "hosts", "--prefix", "db1/", "--access", "read,write,delete"))
	awaitAccess(t, d, step{method: "DELETE", target: "/hosts/db1/probe"})
	content := randomBytes(1 << 10)
	writeFile(t, filepath.Join(d.Dir, "data", "file"), content)
	for _, args := range [][]string{{"init"}, {"backup", "data"}, {"restore", "latest", "--target", "restored"}} {
		must(t, clients.Restic(t.Context(), d.Site, d.key, "hosts/db1", args...))
	}
	checkFile(t, filepath.Join(d.Dir, "restored", "data", "file"), content)
}
