package clients_test

import (
	"cmp"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// step is one S3 request. In its target and body, UPLOAD and ETAG stand for the latest upload id and ETag.
type step struct {
	method, target, body string
	header               http.Header
	status               int // zero: any success
}

func upload(target string, header http.Header) step {
	return step{method: "PUT", target: target, body: "content", header: header}
}

func download(target string) step { return step{method: "GET", target: target} }

func downloadRange(target string) step {
	return step{method: "GET", target: target, header: http.Header{"Range": {"bytes=0-3"}}}
}

func uploadInParts(target string, header http.Header) []step {
	return []step{
		{method: "POST", target: target + "?uploads", header: header},
		upload(target+"?partNumber=1&uploadId=UPLOAD", nil),
		{method: "POST", target: target + "?uploadId=UPLOAD", body: "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>ETAG</ETag></Part></CompleteMultipartUpload>"},
	}
}

func deleteMany(bucket, key string) step {
	return step{method: "POST", target: "/" + bucket + "?delete", body: "<Delete><Object><Key>" + key + "</Key></Object></Delete>"}
}

var privateACL = http.Header{"X-Amz-Acl": {"private"}}

// replays are the S3 operations of applications that these tests do not run, keyed by their user in docs/applications.md. They are
// model-written, not recorded.
var replays = map[string][]step{
	"veeam": {
		download("/"), download("/veeam?location"), download("/veeam?versioning"), {method: "GET", target: "/veeam?object-lock", status: http.StatusNotFound},
		download("/veeam?delimiter=%2F&prefix=Veeam%2F"), upload("/veeam/Veeam/Backup/block", nil), downloadRange("/veeam/Veeam/Backup/block"), deleteMany("veeam", "Veeam/Backup/block"),
	},
	"velero": append(uploadInParts("/velero/backups/daily/daily.tar.gz", http.Header{"X-Amz-Tagging": {""}}),
		download("/velero?delimiter=%2F&list-type=2&prefix="), step{method: "HEAD", target: "/velero/backups/daily/velero-backup.json", status: http.StatusNotFound},
		upload("/velero/backups/daily/velero-backup.json", http.Header{"X-Amz-Tagging": {""}}), download("/velero/backups/daily/daily.tar.gz"),
		step{method: "DELETE", target: "/velero/backups/daily/daily.tar.gz"}),
	"gitlab": append(uploadInParts("/gitlab/artifacts/tmp/uploads/1", nil),
		step{method: "PUT", target: "/gitlab/artifacts/ab/job.zip", header: http.Header{"X-Amz-Copy-Source": {"/gitlab/artifacts/tmp/uploads/1"}, "X-Amz-Acl": {"private"}}},
		step{method: "HEAD", target: "/gitlab/artifacts/ab/job.zip"}, download("/gitlab/artifacts/ab/job.zip?response-content-disposition=attachment"),
		step{method: "DELETE", target: "/gitlab/artifacts/tmp/uploads/1"}),
	"nextcloud": append(uploadInParts("/nextcloud/urn%3Aoid%3A1", privateACL),
		step{method: "HEAD", target: "/nextcloud"}, upload("/nextcloud/urn%3Aoid%3A2", privateACL), downloadRange("/nextcloud/urn%3Aoid%3A2"),
		step{method: "DELETE", target: "/nextcloud/urn%3Aoid%3A1"}),
	"loki": {
		upload("/loki/fake/1a%3A2b", http.Header{"X-Amz-Storage-Class": {"STANDARD"}}), download("/loki?delimiter=%2F&list-type=2&prefix=index%2F"),
		download("/loki/fake/1a%3A2b"), {method: "DELETE", target: "/loki/fake/1a%3A2b"},
	},
	"thanos": append(uploadInParts("/thanos/01H/chunks/000001", nil),
		download("/thanos?location"), download("/thanos?delimiter=%2F&encoding-type=url&fetch-owner=true&list-type=2&prefix="),
		step{method: "HEAD", target: "/thanos/01H/meta.json", status: http.StatusNotFound}, downloadRange("/thanos/01H/chunks/000001"),
		step{method: "DELETE", target: "/thanos/01H/chunks/000001"}),
	"spark": append(uploadInParts("/lake/db/t/_temporary/0.parquet", nil),
		step{method: "HEAD", target: "/lake"}, download("/lake?delimiter=%2F&list-type=2&max-keys=2&prefix=db%2Ft%2F"), download("/lake?prefix=db%2Ft%2F&uploads"),
		step{method: "PUT", target: "/lake/db/t/0.parquet", header: http.Header{"X-Amz-Copy-Source": {"lake/db/t/_temporary/0.parquet"}}},
		deleteMany("lake", "db/t/_temporary/0.parquet"), downloadRange("/lake/db/t/0.parquet")),
	"duckdb": { // it reads what spark has written
		download("/lake/?encoding-type=url&list-type=2&prefix=db%2Ft%2F"), {method: "HEAD", target: "/lake/db/t/0.parquet"}, downloadRange("/lake/db/t/0.parquet"),
		{method: "PUT", target: "/lake/out.parquet", status: http.StatusForbidden},
	},
	"terraform": {
		download("/tfstate?list-type=2&max-keys=1000&prefix=env%3A%2F"), upload("/tfstate/prod.tfstate.tflock", http.Header{"If-None-Match": {"*"}}),
		{method: "PUT", target: "/tfstate/prod.tfstate.tflock", body: "other", header: http.Header{"If-None-Match": {"*"}}, status: http.StatusPreconditionFailed},
		upload("/tfstate/prod.tfstate", nil), download("/tfstate/prod.tfstate"), {method: "DELETE", target: "/tfstate/prod.tfstate.tflock"},
	},
}

var keyCommand = regexp.MustCompile(`(?m)^doorward (user create (\S+) --generate --bucket (\S+)(?: --prefix (\S+))? .*)$`)

var programsThatRun = regexp.MustCompile(`.*\| tested weekly \|`)

// The commands of the page create the keys, and the manual reports truthfully how each application is tested.
func TestTheApplicationsPageCreatesWorkingKeys(t *testing.T) {
	site, root := startDevGateway(t)
	page, buckets := applicationsPage(t), map[string]bool{}
	table, err := os.ReadFile("../../docs/reference/tested-programs.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := keyCommand.FindAllStringSubmatch(page, -1)
	if len(commands) != len(replays)+len(applications) {
		t.Errorf("the page has %d commands, want %d", len(commands), len(replays)+len(applications))
	}
	for _, command := range commands {
		name, bucket, folder := command[2], command[3], command[4]
		if !buckets[bucket] {
			createBucket(t, site, root, bucket)
			buckets[bucket] = true
		}
		d := deployment{Site: site, bucket: bucket, key: createUser(t, site, root, strings.Fields(command[1])...)}
		awaitAccess(t, d, download("/"+bucket+"?location"))
		app, isRun := applications[name]
		isRun = isRun && app.folder == folder
		if !isRun && replays[name] == nil {
			t.Errorf("%s has no test", name)
		}
		if isListed := strings.Contains(strings.ToLower(string(programsThatRun.Find(table))), name+" "); isListed != isRun {
			t.Errorf("tested-programs.md says that a test runs %s: %t, want %t", name, isListed, isRun)
		}
		replay(t, d, replays[name])
	}
}

func replay(t *testing.T, d deployment, steps []step) {
	t.Helper()
	var uploadID, etag string
	for _, s := range steps {
		fill := strings.NewReplacer("UPLOAD", uploadID, "ETAG", etag)
		s.target, s.body = fill.Replace(s.target), fill.Replace(s.body)
		response, text := sendStep(t, d, s)
		status := response.StatusCode
		if s.status != 0 && status != s.status || s.status == 0 && (status >= 300 || strings.Contains(text, "<Error>")) {
			t.Errorf("%s: %s %s: %d %s", d.key.AccessKey, s.method, s.target, status, text)
		}
		var started struct {
			ID string `xml:"UploadId"`
		}
		_ = xml.Unmarshal([]byte(text), &started) // most responses have none
		uploadID, etag = cmp.Or(started.ID, uploadID), response.Header.Get("ETag")
	}
}

func sendStep(t *testing.T, d deployment, s step) (*http.Response, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), s.method, d.S3+s.target, strings.NewReader(s.body))
	if err != nil {
		t.Fatal(err)
	}
	if s.header != nil {
		r.Header = s.header.Clone()
	}
	if s.body != "" {
		sum := md5.Sum([]byte(s.body))
		r.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	if err := sigv4.Sign(r, signer(d.key), "us-east-1", sigv4.S3, sigv4.HexBody([]byte(s.body)), iam.At(time.Now())); err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response, string(text)
}

// awaitAccess waits until the gateway allows a request that needs the permission which was granted last.
func awaitAccess(t *testing.T, d deployment, probe step) {
	t.Helper()
	wait.For(t, func() error {
		if response, text := sendStep(t, d, probe); response.StatusCode >= 300 {
			return fmt.Errorf("%s: %s", d.key.AccessKey, text)
		}
		return nil
	})
}

// listKeys returns the keys below a prefix, without folders.
func listKeys(t *testing.T, d deployment, prefix string) []string {
	t.Helper()
	response, text := sendStep(t, d, download("/"+d.bucket+"?list-type=2&prefix="+prefix))
	var list struct {
		Keys []string `xml:"Contents>Key"`
	}
	if err := xml.Unmarshal([]byte(text), &list); err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("listing %s: %s, %v", prefix, text, err)
	}
	return slices.DeleteFunc(list.Keys, func(key string) bool { return strings.HasSuffix(key, "/") })
}

func applicationsPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/applications.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// manualBlock returns the page's code block that contains a text, with pairs of old and new texts replaced.
func manualBlock(t *testing.T, language, contains string, pairs ...string) string {
	t.Helper()
	for _, rest := range strings.Split(applicationsPage(t), "```"+language+"\n")[1:] {
		if block, _, _ := strings.Cut(rest, "\n```"); strings.Contains(block, contains) {
			return strings.NewReplacer(pairs...).Replace(block)
		}
	}
	t.Fatalf("docs/applications.md has no %s block with %s", language, contains)
	return ""
}
