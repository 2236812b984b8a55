package backends

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// lastChange returns the ID of the newest entry of the history.
func (s *site) lastChange(t *testing.T, flags string) string {
	var changes []struct{ ID json.Number }
	must(t, json.NewDecoder(strings.NewReader(s.command(t, "history --output json %s", flags))).Decode(&changes))
	return changes[0].ID.String()
}

// wantPlacement checks the record of a bucket.
func (s *site) wantPlacement(t *testing.T, bucket, want string) {
	t.Helper()
	var b struct {
		Backend string
		Frozen  bool
	}
	must(t, json.NewDecoder(strings.NewReader(s.command(t, "bucket show %s --output json", bucket))).Decode(&b))
	if got := fmt.Sprint(b.Backend, " ", b.Frozen); got != want {
		t.Errorf("the record of %s has %s, want %s", bucket, got, want)
	}
}

// place switches a bucket through the API, which does not compare the copies.
func (s *site) place(t *testing.T, bucket, backend string) {
	_, err := client.Change(t.Context(), newClient(t, s.dev.Endpoint, s.gateway.key), v1.PlaceBucket, v1.Placement{Backend: backend, Force: true}, v1.BucketName.Is(bucket))
	must(t, err)
}

func newClient(t *testing.T, url string, key sigv4.Credentials) *client.Client {
	c, err := client.New(client.Config{Endpoint: url, Credentials: client.Credentials{AccessKeyID: string(key.AccessKeyID), SecretAccessKey: key.Secret}})
	must(t, err)
	return c
}

func publicPolicy(bucket string) request {
	return request{method: "PUT", bucket: bucket, query: pairs("policy", ""),
		body: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + bucket + `/*"}]}`}
}

// TestSeveralServersAllowNoPrivilegeEscalation has different content under one name at two servers, wherever that matters.
func TestSeveralServersAllowNoPrivilegeEscalation(t *testing.T) {
	t.Parallel()
	p := startPair(t, servers["versitygw"])
	root, mainOnly := p.gateway.key, frontend{endpoint: p.gateway}
	pia, tom := p.createTenant(t, "physics"), p.createTenant(t, "textiles")
	p.command(t, "backend add ceph")
	both, secondOnly := p.startGateway(t, p.flags...), p.startSecondOnly(t)
	create := func(bucket string) request { return request{method: "PUT", bucket: bucket} }
	upload := func(bucket, content string) request {
		return request{method: "PUT", bucket: bucket, key: "list", body: content}
	}

	t.Run("a tenant creates the name of another server's bucket", func(t *testing.T) {
		plant(t, p.second, "payroll", "salaries")
		plant(t, p.second, "ledger", "amounts")
		p.command(t, "bucket assign ledger 000000000000 --backend ceph")
		wantStatus(t, both.as(pia), create("payroll"), 409, "BucketAlreadyExists")
		wantStatus(t, mainOnly.as(pia), create("ledger"), 503, "ceph")
		wantStatus(t, both.as(pia), create("ledger"), 409, "BucketAlreadyExists")
		wantObject(t, both.endpoint, "ledger", "amounts")
		wantObject(t, both.endpoint, "payroll", "404")
		plant(t, mainOnly.as(pia), "payroll", "mine") // that gateway cannot see the second server
		wantObject(t, both.as(pia), "payroll", "mine")
		wantObject(t, secondOnly.as(pia), "payroll", "503")
		wantObject(t, p.second, "payroll", "salaries")
		if list := secondOnly.as(pia).do(t, request{method: "GET"}).body; strings.Contains(list, "payroll") {
			t.Errorf("the other copy is listed: %s", list)
		}
	})
	t.Run("a tenant deletes its bucket at the wrong gateway", func(t *testing.T) {
		plant(t, both.as(pia), "results", "data")
		both.as(pia).do(t, publicPolicy("results"))
		wantStatus(t, mainOnly.as(pia), request{method: "DELETE", bucket: "results"}, 503, "not configured")
		wantObject(t, secondOnly.as(pia), "results", "data")
		both.as(pia).do(t, request{method: "GET", bucket: "results", query: pairs("policy", "")})
	})
	t.Run("a tenant repeats CreateBucket or provokes its rollback", func(t *testing.T) {
		p.command(t, "bucket assign reserved physics --backend main")
		wantStatus(t, both.as(pia), request{method: "PUT", bucket: "reserved", body: "<CreateBucketConfiguration><LocationConstraint>moon</LocationConstraint></CreateBucketConfiguration>"}, 400, "")
		p.wantPlacement(t, "reserved", "main false")
		both.as(pia).do(t, create("reserved"))
		p.backend.do(t, request{method: "HEAD", bucket: "reserved"})
		p.command(t, "bucket freeze reserved")
		wantStatus(t, both.as(pia), create("reserved"), 503, "frozen")
		wantStatus(t, both.as(pia), request{method: "DELETE", bucket: "reserved"}, 503, "frozen")
		p.wantPlacement(t, "reserved", "main true")
	})
	t.Run("a tenant forges the server's name", func(t *testing.T) {
		plant(t, p.second, "hidden", "secret")
		forged := request{method: "PUT", bucket: "hidden", header: pairs("X-Doorward-Backend", "ceph")}
		wantStatus(t, endpoint{p.dev.Endpoint, pia}, forged, 403, "AccessDenied")
		mainOnly.as(pia).do(t, forged)
		p.wantPlacement(t, "hidden", "main false")
		wantObject(t, both.as(pia), "hidden", "404")
	})
	t.Run("a tenant copies from or logs into its bucket at another server", func(t *testing.T) {
		wantStatus(t, both.as(pia), request{method: "PUT", bucket: "results", key: "copy", header: pairs("X-Amz-Copy-Source", "payroll/list")}, 400, "--disable copy")
		wantStatus(t, p.second, request{method: "GET", bucket: "results", key: "copy"}, 404, "")
		wantStatus(t, both.as(tom), request{method: "PUT", bucket: "results", key: "copy", header: pairs("X-Amz-Copy-Source", "payroll/list")}, 403, "AccessDenied")
		logging := p.startGateway(t, "--backend", p.second.url, "--backend-key-file", writeKey(t, p.second.key), "--backend-name", "ceph", "--backend-supports", "logging")
		wantStatus(t, logging.as(pia), request{method: "PUT", bucket: "results", query: pairs("logging", ""),
			body: "<BucketLoggingStatus><LoggingEnabled><TargetBucket>payroll</TargetBucket><TargetPrefix>x</TargetPrefix></LoggingEnabled></BucketLoggingStatus>"}, 403, "would write into")
	})
	t.Run("a tenant deletes its bucket during a migration, and another takes the name", func(t *testing.T) {
		mainOnly.as(pia).do(t, create("moving"))
		plant(t, p.second, "moving", "pia's")
		both.as(pia).do(t, request{method: "DELETE", bucket: "moving"})
		wantStatus(t, both.as(tom), create("moving"), 409, "BucketAlreadyExists")
		wantStatus(t, secondOnly.as(tom), create("moving"), 409, "BucketAlreadyExists")
		wantObject(t, both.as(tom), "moving", "404")
	})
	t.Run("two tenants create one name at two gateways", func(t *testing.T) {
		for round := range 10 {
			bucket := fmt.Sprint("contested", round)
			var statuses [2]int
			var creating sync.WaitGroup
			for n, e := range []endpoint{mainOnly.as(pia), secondOnly.as(tom)} {
				creating.Go(func() { statuses[n] = e.try(t, create(bucket)).status })
			}
			creating.Wait()
			for n, server := range []endpoint{p.backend, p.second} {
				if exists := server.try(t, request{method: "HEAD", bucket: bucket}).status == 200; exists != (statuses[n] == 200) || statuses[0] == statuses[1] {
					t.Errorf("%s: the statuses are %v, and it exists at server %d: %v", bucket, statuses, n, exists)
				}
			}
		}
	})
	t.Run("a user of the operator puts a policy on a bucket without a record", func(t *testing.T) {
		plant(t, p.backend, "legacy", "old")
		olga := p.createUser(t, "olga", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}`).key
		wantStatus(t, both.as(olga), publicPolicy("legacy"), 404, "NoSuchBucket")
		wantStatus(t, endpoint{p.dev.Endpoint, olga}, publicPolicy("legacy"), 404, "NoSuchBucket")
		wantObject(t, both.as(olga), "legacy", "404")
	})
	t.Run("a tenant's administrator moves or names a server", func(t *testing.T) {
		for _, line := range []string{"bucket switch results main --force", "bucket freeze results", "bucket unfreeze reserved", "backend add own", "backend remove ceph", "backend list", "bucket assign legacy physics --backend main",
			"bucket assign legacy physics", "bucket prepare results main", "bucket compare results main"} {
			p.wantFailure(t, pia, line, "not authorized")
		}
	})
	t.Run("callers keep their permissions after a switch", func(t *testing.T) {
		plant(t, mainOnly.as(pia), "papers", "old")
		plant(t, p.second, "papers", "new")
		both.as(pia).do(t, publicPolicy("papers"))
		created, err := p.tryCommand(t, pia, "link create s3://papers/list")
		must(t, err)
		link := both.url + strings.TrimPrefix(strings.Fields(created)[0], mainOnly.url)
		p.wantFailure(t, root, "bucket switch papers ceph", "not frozen")
		p.wantFailure(t, root, "bucket switch papers nowhere", "no S3 server")
		p.command(t, "bucket freeze papers")
		wantStatus(t, both.as(pia), upload("papers", "late"), 503, "frozen")
		wantObject(t, both.as(pia), "papers", "old")
		p.wantFailure(t, root, "undo --yes --account physics "+p.lastChange(t, "--account physics"), "cannot be undone")
		p.place(t, "papers", "ceph")
		p.wantFailure(t, root, "undo --yes --account physics "+p.lastChange(t, "--account physics"), "cannot be undone")
		for _, address := range []string{both.url + "/papers/list", link} {
			if got := get(t, address); got != "200 new" {
				t.Errorf("%s: %s", address, got)
			}
		}
		wantObject(t, both.as(tom), "papers", "new")
		for _, gateway := range []frontend{both, mainOnly} {
			if got := gateway.as(tom).try(t, upload("papers", "tom's")); got.status != 403 || strings.Contains(got.body, "ceph") {
				t.Errorf("a denial: %d %s", got.status, got.body)
			}
		}
		if list := both.as(pia).do(t, request{method: "GET"}).body; strings.Count(list, "<Name>papers<") != 1 || !strings.Contains(list, "payroll") || strings.Contains(list, "ledger") {
			t.Errorf("the tenant's buckets: %s", list)
		}
	})
	t.Run("a tenant fills a bucket whose old copy is empty", func(t *testing.T) {
		mainOnly.as(pia).do(t, create("quota"))
		plant(t, p.second, "quota", strings.Repeat("x", 900))
		p.place(t, "quota", "ceph")
		p.command(t, "bucket limit quota --storage 1000")
		p.waitForStatus(t, "the S3 server main has copies of buckets that another server serves: papers, quota")
		wait.Until(t, "the bucket is measured", func() bool {
			return strings.Contains(p.command(t, "bucket show quota --output json"), `"storage_bytes": 900`)
		})
		wantStatus(t, both.as(pia), request{method: "PUT", bucket: "quota", key: "more", body: strings.Repeat("x", 200)}, 403, "QuotaExceeded")
		p.waitForStatus(t, "the S3 server main has buckets without a record, which are not served: legacy")
	})
	t.Run("undo, settings, import and the deletion of the account leave the server", func(t *testing.T) {
		both.as(pia).do(t, request{method: "DELETE", bucket: "papers", query: pairs("policy", "")})
		p.command(t, "undo --yes --account physics %s", p.lastChange(t, "--account physics"))
		p.command(t, "settings set keys_per_user=3")
		p.command(t, "undo --yes %s", p.lastChange(t, ""))
		exported := filepath.Join(t.TempDir(), "export.json")
		p.command(t, "export --file %s", exported)
		p.command(t, "import doorward %s --yes", exported)
		p.wantPlacement(t, "papers", "ceph false")
		p.command(t, "account disable physics")
		p.command(t, "account delete physics --cascade --take-buckets --yes")
		p.wantPlacement(t, "papers", "ceph false")
		wantObject(t, both.endpoint, "papers", "new")
		p.wantFailure(t, root, "backend remove ceph", "is at the S3 server ceph")
	})
	t.Run("an outage affects only the server's buckets", func(t *testing.T) {
		both.do(t, request{method: "GET"})
		must(t, p.secondServer.Kill())
		wantObject(t, both.endpoint, "papers", "503")
		wantObject(t, both.endpoint, "payroll", "mine")
		wantStatus(t, both.endpoint, request{method: "GET"}, 200, "<Name>papers<")
		strict := p.startGateway(t, append(p.flags, "--ready-needs-backend")...)
		wantStatus(t, strict.endpoint, request{method: "GET"}, 200, "<Name>ledger<") // from the store's records
		plant(t, mainOnly.as(tom), "cloth", "wool")
		if list := strict.as(tom).do(t, request{method: "GET"}).body; !strings.Contains(list, "<Name>cloth<") || strings.Contains(list, "ledger") {
			t.Errorf("the buckets of a tenant: %s", list)
		}
		wantStatus(t, endpoint{p.dev.Endpoint, tom}, request{method: "GET", header: pairs("X-Doorward-Backend", "main")}, 403, "AccessDenied")
		p.command(t, "bucket assign unchecked textiles --backend main")
		local := p.startGateway(t, append(p.flags, "--new-buckets", "main")...)
		wantStatus(t, local.as(tom), create("unchecked"), 200, "") // its record has reserved the name
		wantStatus(t, local.as(tom), create("moving"), 503, "whether the bucket name is in use")
		wait.Until(t, "/readyz names the server", func() bool {
			got := strict.readiness(t)
			return strings.HasPrefix(got, "200 ") && strings.Contains(got, p.second.url[len("http://"):]+" is not responding")
		})
	})
}

func TestStatusDetectsTwoServersWithOneName(t *testing.T) {
	t.Parallel()
	p := startPair(t, servers["versitygw"])
	plant(t, p.second, "payroll", "salaries")
	p.startGateway(t, "--backend", p.second.url, "--backend-key-file", writeKey(t, p.second.key))
	both := p.startGateway(t, p.flags...)
	both.do(t, request{method: "PUT", bucket: "first"})
	p.backend.do(t, request{method: "HEAD", bucket: "first"}) // without names, the first server gets everything
	p.waitForStatus(t, "(doorward backend add ceph)")
	p.waitForStatus(t, "two servers share this name")
	p.wantFailure(t, p.gateway.key, "backend add ceph", "doorward bucket assign payroll")
}

// A write that was allowed before the freeze reaches the old server after it.
func TestAWriteThatOutlastsAFreezeIsNotAcknowledged(t *testing.T) {
	t.Parallel()
	p := startPair(t, servers["versitygw"])
	p.command(t, "backend add ceph")
	p.gateway.do(t, request{method: "PUT", bucket: "photos"})
	server, err := url.Parse(p.backend.url)
	must(t, err)
	arrived, release := make(chan struct{}), make(chan struct{})
	proxy := httputil.NewSingleHostReverseProxy(server)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			close(arrived)
			<-release
		}
		proxy.ServeHTTP(w, r)
	}))
	defer slow.Close()
	gateway := p.startGateway(t, "--backend", slow.URL, "--backend-key-file", writeKey(t, p.backend.key))
	result := make(chan response)
	go func() { result <- gateway.try(t, request{method: "PUT", bucket: "photos", key: "list", body: "late"}) }()
	<-arrived
	out, err := p.tryCommand(t, p.gateway.key, "bucket freeze photos")
	close(release)
	if got := <-result; err != nil || got.status != 503 {
		t.Errorf("%s, %v; the write got %d %s", out, err, got.status, got.body)
	}
	wantObject(t, p.backend, "photos", "late")
}

func TestAGatewayWithOneServerServesOnlyItsBuckets(t *testing.T) {
	t.Parallel()
	p := startPair(t, servers["versitygw"])
	p.command(t, "backend add ceph")
	dir := shortTempDir(t)
	direct := startVersitygw(t, dir, p.second.key)
	front := p.startGateway(t, "--backend", direct.URL, "--backend-key-file", writeKey(t, p.second.key))
	for _, bucket := range []string{"here", "there", "unrecorded"} {
		plant(t, endpoint{direct.URL, p.second.key}, bucket, bucket)
	}
	p.command(t, "bucket assign here 000000000000")
	p.command(t, "bucket assign there 000000000000 --backend ceph")
	olga := endpoint{front.url, p.createUser(t, "olga", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}`).key}
	wantObject(t, olga, "here", "here")
	wantObject(t, olga, "there", "503")
	wantObject(t, olga, "unrecorded", "404")
	wantStatus(t, olga, request{method: "PUT", bucket: "here", key: "copy", header: pairs("X-Amz-Copy-Source", "there/list")}, 400, "InvalidRequest")
	p.command(t, "bucket freeze here")
	wantStatus(t, olga, request{method: "DELETE", bucket: "here", key: "list"}, 503, "SlowDown")
	if _, err := os.Stat(filepath.Join(dir, "objects", "here", "list")); err != nil {
		t.Error(err)
	}
}

// TestConfinementWithTwoServers attacks buckets at the second server, which have copies with other content at the first.
func TestConfinementWithTwoServers(t *testing.T) {
	tier.Long(t, tier.Servers)
	t.Parallel()
	p := startPair(t, servers["versitygw"])
	p.command(t, "backend add ceph")
	s := &site{dev: p.dev, gateway: p.startGateway(t, p.flags...).endpoint, backend: p.second,
		objects: filepath.Join(p.secondDir, "objects"), oldVersions: filepath.Join(p.secondDir, "versions")}
	f := newFixture(t, s)
	for _, a := range append([]area{{bucket: "own"}}, areas...) {
		p.backend.do(t, request{method: "PUT", bucket: a.bucket})
		for _, name := range []string{"mine", "source", marker} {
			p.backend.do(t, request{method: "PUT", bucket: a.bucket, key: a.folder + name, body: marker})
		}
	}
	listAll := func() (all string) {
		for _, a := range append([]area{{bucket: "own"}}, areas...) {
			all += p.backend.do(t, request{method: "GET", bucket: a.bucket}).body + p.backend.do(t, request{method: "GET", bucket: a.bucket, query: pairs("uploads", "")}).body
		}
		return all + p.backend.do(t, request{method: "GET"}).body
	}
	before := listAll()
	f.attack(t)
	if after := listAll(); after != before {
		t.Errorf("the first server had %s\nand has %s", before, after)
	}
}
