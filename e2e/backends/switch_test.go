package backends

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func TestASwitchIsVerified(t *testing.T) {
	t.Parallel()
	first, _ := startServer(t)
	second, _ := startServer(t)
	target, err := url.Parse(second.url)
	must(t, err)
	var intercept atomic.Pointer[func(http.ResponseWriter, *http.Request) (isDone bool)]
	proxy := httputil.NewSingleHostReverseProxy(target)
	faulty := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := intercept.Load(); f == nil || !(*f)(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(faulty.Close)
	m := startMoveBetween(t, first, endpoint{faulty.URL, second.key})
	root, pia := m.gateway.key, m.createTenant(t, "physics")
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, slices.Concat(m.firstOnly, withCeph(t, m.second, acceptLocks))...)
	m.awaitReports(t, 2)
	create := func(bucket string) {
		plant(t, first, bucket, "content")
		m.command(t, "bucket assign %s physics", bucket)
	}
	wantRejection := func(t *testing.T, bucket, message string) {
		t.Helper()
		m.command(t, "bucket freeze %s", bucket)
		if out, err := m.tryCommand(t, root, "bucket switch "+bucket+" ceph"); err == nil || !strings.Contains(out, message) || strings.Contains(out, "--force") {
			t.Errorf("%v: %s\nwant %q", err, out, message)
		}
		m.wantPlacement(t, bucket, "main true")
	}

	t.Run("the copy is missing, empty, outdated, has more, and is correct", func(t *testing.T) {
		create("photos")
		wantRejection(t, "photos", "does not have the bucket")
		second.do(t, request{method: "PUT", bucket: "photos"})
		wantRejection(t, "photos", "objects that the copy lacks: 1\n  list")
		m.wantFailure(t, root, "bucket switch photos ceph --force --accept extra", "--accept missing")
		second.do(t, object("PUT", "photos/list", "earlier"))
		wantRejection(t, "photos", "another checksum")
		second.do(t, object("PUT", "photos/list", "content", "X-Amz-Meta-State", "secret"))
		wantRejection(t, "photos", "list: x-amz-meta-state\n")
		second.do(t, object("PUT", "photos/list", "content"))
		second.do(t, object("PUT", "photos/deleted", "content"))
		wantRejection(t, "photos", "--accept extra")
		m.wantFailure(t, root, "bucket compare photos ceph", "the copy differs")
		second.do(t, object("DELETE", "photos/deleted", ""))
		first.do(t, object("PUT", "photos/folder/", ""))
		if out := m.command(t, "bucket switch photos ceph"); !strings.Contains(out, "Copied and verified folder objects: 1.") {
			t.Errorf("the switch printed %s", out)
		}
		second.want(t, object("GET", "photos/folder/", ""), 200)
		m.wantPlacement(t, "photos", "ceph false")
	})
	t.Run("the settings move, and the rules only with the switch", func(t *testing.T) {
		first.do(t, request{method: "PUT", bucket: "backups", header: pairs("X-Amz-Bucket-Object-Lock-Enabled", "true")})
		lock, cors := request{method: "GET", bucket: "backups", query: pairs("object-lock", "")}, request{method: "GET", bucket: "backups", query: pairs("cors", "")}
		first.do(t, request{method: "PUT", bucket: "backups", query: lock.query, body: "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>" +
			"<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>3</Days></DefaultRetention></Rule></ObjectLockConfiguration>"})
		first.do(t, request{method: "PUT", bucket: "backups", query: cors.query,
			body: "<CORSConfiguration><CORSRule><AllowedOrigin>https://example.org</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>"})
		m.command(t, "bucket assign backups physics")
		second.do(t, request{method: "PUT", bucket: "backups"})
		wantRejection(t, "backups", "--accept versioning,object-lock,cors")
		second.do(t, request{method: "DELETE", bucket: "backups"})
		m.command(t, "bucket prepare backups ceph")
		m.command(t, "bucket prepare backups ceph")
		wantStatus(t, second, cors, 200, "https://example.org")
		m.wantFailure(t, root, "bucket switch backups ceph --apply-rules=false", "--accept retention.")
		m.wantFailure(t, root, "bucket switch backups ceph --accept extra", "--accept retention.")
		second.do(t, object("PUT", "backups/extra", "content"))
		m.wantFailure(t, root, "bucket switch backups ceph --apply-rules", "the copy differs")
		if got := second.do(t, lock).body; !strings.Contains(got, "Enabled") || strings.Contains(got, "GOVERNANCE") {
			t.Errorf("before the switch: %s", got)
		}
		second.do(t, object("DELETE", "backups/extra", ""))
		m.wantFailure(t, root, "bucket prepare backups ceph", "objects or old versions")
		m.command(t, "bucket switch backups ceph --apply-rules")
		wantStatus(t, gateway.as(pia), lock, 200, "GOVERNANCE")
	})
	t.Run("prepare prints the commands of the guide", func(t *testing.T) {
		create("printed")
		var printed struct{ Commands []string }
		must(t, json.NewDecoder(strings.NewReader(m.command(t, "bucket prepare printed ceph --output json"))).Decode(&printed))
		got := strings.NewReplacer("printed", "photos", "main:", "minio:").Replace(strings.Join(printed.Commands, "\n"))
		if guide := strings.Join(readCommands(t, "move-bucket.md"), ""); !strings.Contains(guide, "doorward bucket prepare photos ceph\n"+got+" --accept hidden\n") {
			t.Errorf("the guide does not have\n%s", got)
		}
	})
	t.Run("the target has another bucket of that name", func(t *testing.T) {
		create("shared")
		plant(t, second, "shared", "theirs")
		first.do(t, request{method: "PUT", bucket: "shared", query: pairs("versioning", ""), body: versioningEnabled})
		m.wantFailure(t, root, "bucket prepare shared ceph", "already has a bucket of this name")
		if got := second.do(t, request{method: "GET", bucket: "shared", query: pairs("versioning", "")}).body; strings.Contains(got, "Enabled") {
			t.Errorf("the other bucket was changed: %s", got)
		}
	})
	t.Run("assign takes the server that has the bucket", func(t *testing.T) {
		plant(t, second, "archive", "old")
		m.command(t, "bucket assign archive physics")
		wantObject(t, gateway.as(pia), "archive", "old")
		plant(t, first, "twice", "one")
		plant(t, second, "twice", "two")
		m.wantFailure(t, root, "bucket assign twice physics", "several S3 servers have it")
	})
	t.Run("the record names a server that lacks the bucket", func(t *testing.T) {
		plant(t, second, "misplaced", "only")
		m.command(t, "bucket assign misplaced physics --backend main")
		m.wantFailure(t, root, "bucket compare misplaced ceph --keys", "would delete the only copy")
		m.command(t, "bucket switch misplaced ceph --force")
		wantObject(t, gateway.as(pia), "misplaced", "only")
	})
	t.Run("only the operator's permission reaches the servers", func(t *testing.T) {
		create("private")
		location, err := client.Get(t.Context(), newClient(t, gateway.url, root), v1.LocateBucket, v1.BucketName.Is("private"))
		must(t, err)
		id, err := client.FindCommonGateway(&location, "ceph")
		must(t, err)
		user := m.createUser(t, "olga", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*","doorward:Get*","doorward:List*"],"Resource":"*"}]}`).key
		for _, key := range []sigv4.Credentials{pia, user, {}} {
			c, name := newClient(t, m.dev.Endpoint, key), v1.BucketName.Is("private")
			_, located := client.Get(t.Context(), c, v1.LocateBucket, name)
			_, compared := client.Get(t.Context(), c, v1.CompareBucket, name, v1.TargetBackend.Is("ceph"), v1.GatewayID.Is(id))
			_, prepared := c.PrepareBucket(t.Context(), id, "private", v1.NewPreparation{Backend: "ceph"})
			for _, err := range []error{located, compared, prepared} {
				if denied, ok := errors.AsType[*client.Error](err); !ok || denied.Status != http.StatusForbidden && (key.AccessKeyID != "" || denied.Status/100 != 4) {
					t.Errorf("the caller %q: %v", key.AccessKeyID, err)
				}
			}
		}
		wantStatus(t, second, request{method: "HEAD", bucket: "private"}, 404, "")
		for _, in := range []v1.NewPreparation{{Backend: "main"}, {Backend: "ceph", Rules: true}, {Backend: "ceph", Protection: v1.DiffersLocks}} {
			if _, err := newClient(t, gateway.url, root).PrepareBucket(t.Context(), id, "private", in); !errors.Is(err, &client.Error{Code: iam.InvalidInput}) {
				t.Errorf("%+v: %v", in, err)
			}
		}
	})
	create("papers")
	plant(t, second, "papers", "content")
	t.Run("a listing is denied", func(t *testing.T) {
		defer intercept.Store(nil)
		intercept.Store(new(func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusForbidden)
			return true
		}))
		wantRejection(t, "papers", "403")
		m.wantFailure(t, root, "bucket assign unknown physics", "cannot check whether the S3 server ceph has it")
	})
	t.Run("the bucket is unfrozen during the comparison", func(t *testing.T) {
		defer intercept.Store(nil)
		intercept.Store(new(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/papers/list" {
				_, _ = m.tryCommand(t, root, "bucket unfreeze papers") // the record shows the result
			}
			return false
		}))
		m.wantFailure(t, root, "bucket switch papers ceph --apply-rules=false", "changed during the comparison")
		m.wantPlacement(t, "papers", "main false")
	})
	t.Run("a gateway lacks the target, and the other one is stopped", func(t *testing.T) {
		other := m.startRestartable(t, m.firstOnly...)
		m.waitForStatus(t, "it lacks the S3 server ceph")
		wantRejection(t, "papers", "do not have the S3 server ceph: s3-2")
		must(t, gateway.process.Stop())
		m.wantFailure(t, root, "bucket switch papers ceph", "cannot reach a gateway")

		gateway.start(t, m.firstOnly...)
		m.awaitReports(t, 2)
		wantRejection(t, "papers", "no connected gateway has the S3 server ceph")
		m.wantFailure(t, root, "bucket switch papers ceph --force", "no connected gateway has")

		gateway.restart(t, "--backend", second.url, "--backend-key-file", writeKey(t, second.key), "--backend-name", "ceph")
		m.awaitReports(t, 2)
		wantRejection(t, "papers", "--accept unverified")
		if out := m.command(t, "bucket switch papers ceph --accept unverified") + m.command(t, "status"); strings.Contains(out, "it lacks") {
			t.Errorf("with one gateway for each server: %s", out)
		}
		wantObject(t, other.as(pia), "papers", "503")
		wantObject(t, gateway.as(pia), "papers", "content")
	})
}

// serveListings is an S3 server whose bucket photos has a number of objects that were written at a time.
func serveListings(t *testing.T, objects int, written time.Time) endpoint {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if r.Method == http.MethodHead {
			if !strings.Contains(r.URL.Path, "holidays") || strings.HasSuffix(r.URL.Path, fmt.Sprintf("%09d", objects+1)) {
				w.WriteHeader(http.StatusNotFound)
			}
			return
		}
		if !query.Has("list-type") {
			fmt.Fprint(w, "<ListAllMyBucketsResult/>")
			return
		}
		last, _ := strconv.Atoi(strings.TrimPrefix(cmp.Or(query.Get("continuation-token"), query.Get("start-after")), "2026/holidays/")) // zero at the start
		size, _ := strconv.Atoi(query.Get("max-keys"))
		end := min(last+size, objects)
		page := fmt.Appendf(nil, "<ListBucketResult><IsTruncated>%t</IsTruncated><NextContinuationToken>%d</NextContinuationToken>", end < objects, end)
		for n, at := last+1, written.Format(time.RFC3339); n <= end; n++ {
			page = fmt.Appendf(page, "<Contents><Key>2026/holidays/%09d</Key><LastModified>%s</LastModified><ETag>&quot;%032x&quot;</ETag><Size>%[1]d</Size></Contents>", n, at, n)
		}
		_, _ = w.Write(append(page, "</ListBucketResult>"...))
	}))
	t.Cleanup(server.Close)
	return endpoint{server.URL, newBackendKey()}
}

// TestALargeBucketIsCompared logs the duration and the gateway's memory. DOORWARD_OBJECTS sets the number of objects.
func TestALargeBucketIsCompared(t *testing.T) {
	t.Parallel()
	objects, err := strconv.Atoi(cmp.Or(os.Getenv("DOORWARD_OBJECTS"), "2500"))
	must(t, err)
	now := time.Now()
	m := startMoveBetween(t, serveListings(t, objects, now.Add(-time.Hour)), serveListings(t, objects-1, now))
	m.command(t, "backend add ceph")
	m.command(t, "bucket assign photos 000000000000 --backend main")
	gateway, _ := m.join(t, program(t, "doorward"), m.both...) // without the setting store
	gateway.awaitReady(t)
	metrics := regexp.MustCompile(`(?m)^(process_cpu_seconds_total|process_resident_memory_bytes) .*`)
	before, began := metrics.FindAllString(get(t, gateway.health+"/metrics"), -1), time.Now()
	out, _ := m.tryCommand(t, m.gateway.key, "bucket compare photos ceph --output table")
	t.Logf("%d objects in %v; the gateway before: %s; after: %s", objects, time.Since(began), before, metrics.FindAllString(get(t, gateway.health+"/metrics"), -1))
	if !strings.Contains(out, fmt.Sprintf("Compared %d objects", objects)) || !strings.Contains(out, fmt.Sprintf("lacks: 1\n  2026/holidays/%09d", objects)) {
		t.Error(out)
	}
}
