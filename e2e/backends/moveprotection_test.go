package backends

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/tier"
)

func startBuiltInServer(t *testing.T) endpoint {
	address, key := freeAddress(t), newBackendKey()
	env := []string{"DOORWARD_S3_KEY=" + string(key.AccessKeyID) + ":" + key.Secret}
	server, err := process.Start(context.Background(), filepath.Join(t.TempDir(), "log"), env, program(t, "doorward-s3"), "--volume", address, shortTempDir(t))
	must(t, err)
	t.Cleanup(func() { _ = server.Kill() })
	must(t, server.Until(t.Context(), func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return endpoint{"http://" + address, key}
}

func startCephServer(t *testing.T) endpoint {
	key := newBackendKey()
	return endpoint{startCeph(t, shortTempDir(t), key), key}
}

func tagSet(key string) string {
	return "<Tagging><TagSet><Tag><Key>" + key + "</Key><Value>yes</Value></Tag></TagSet></Tagging>"
}

// TestAMovedBucketKeepsItsProtection runs the commands of the guide, there and back.
func TestAMovedBucketKeepsItsProtection(t *testing.T) {
	t.Parallel()
	stage.Require(t, "/usr/bin/rclone")
	for name, starts := range map[string][2]func(*testing.T) endpoint{
		"built-in": {startBuiltInServer, startBuiltInServer}, "MinIO to built-in": {startMinIOServer, startBuiltInServer}, "MinIO to Ceph": {startMinIOServer, startCephServer},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "built-in" {
				tier.Long(t, tier.Servers)
			}
			moveThereAndBack(t, startMoveBetween(t, starts[0](t), starts[1](t)))
		})
	}
}

func moveThereAndBack(t *testing.T, m *moveSite) {
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).as(m.gateway.key)
	m.awaitReports(t, 2)
	m.first.do(t, object("PUT", "photos", "", "X-Amz-Bucket-Object-Lock-Enabled", "true"))
	m.command(t, "bucket assign photos 000000000000")
	until := time.Now().AddDate(7, 0, 0).UTC().Format("2006-01-02T15:04:05")
	for key, setting := range map[string][2]string{
		"draft":    {"tagging", tagSet("embargo")},
		"public":   {"tagging", tagSet("published")},
		"held":     {"legal-hold", "<LegalHold><Status>ON</Status></LegalHold>"},
		"retained": {"retention", "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>" + until + "Z</RetainUntilDate></Retention>"},
	} {
		gateway.do(t, object("PUT", "photos/"+key, key))
		gateway.do(t, object("PUT", "photos/"+key, setting[1]).with(setting[0], ""))
	}
	gateway.do(t, object("PUT", "photos/album/", "", "X-Amz-Meta-Uid", "7", "X-Amz-Tagging", "shared=yes"))
	gateway.do(t, object("PUT", "photos", ruleFor("tmp/")).with("lifecycle", ""))
	gateway.do(t, object("PUT", "photos", tagSet("project")).with("tagging", ""))
	wantProtection := func(tagOfPublic bool) {
		t.Helper()
		gateway.want(t, object("GET", "photos", "").with("tagging", ""), 200, "project")
		gateway.want(t, object("GET", "photos", "").with("lifecycle", ""), 200, "tmp/")
		gateway.want(t, object("GET", "photos/album/", "").with("tagging", ""), 200, "shared")
		if uid := gateway.do(t, object("HEAD", "photos/album/", "")).header.Get("X-Amz-Meta-Uid"); uid != "7" {
			t.Errorf("the folder object has the uid %q", uid)
		}
		gateway.want(t, object("GET", "photos/draft", "").with("tagging", ""), 200, "embargo")
		gateway.want(t, object("GET", "photos/retained", "").with("retention", ""), 200, "COMPLIANCE", until)
		if got := gateway.try(t, object("GET", "photos/public", "").with("tagging", "")); strings.Contains(got.body, "published") != tagOfPublic {
			t.Errorf("the tags are %s", got.body)
		}
		for _, key := range []string{"photos/held", "photos/retained"} {
			version := gateway.do(t, object("HEAD", key, "")).header.Get("X-Amz-Version-Id")
			if got := gateway.try(t, object("DELETE", key, "").with("versionId", version)); got.status/100 != 4 {
				t.Errorf("the deletion of %s gets %d", key, got.status)
			}
		}
	}
	blocks := readCommands(t, "move-bucket.md")[:5]
	follow := func(commands string) {
		t.Helper()
		if out, err := m.runShell(t, commands); err != nil {
			t.Fatalf("%s: %v: %s", commands, err, out)
		}
	}

	follow(strings.Join(blocks[:4], ""))
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph --accept hidden,content", "--accept ")
	m.wantFailure(t, m.gateway.key, "bucket switch photos ceph --accept hidden --force", "locks")
	if got := m.second.try(t, object("GET", "photos/retained", "").with("retention", "")); strings.Contains(got.body, "COMPLIANCE") {
		t.Error("a switch that must not change the copy has locked it")
	}
	follow(blocks[4])
	m.wantPlacement(t, "photos", "ceph false")
	wantProtection(true)

	gateway.do(t, object("DELETE", "photos/public", "").with("tagging", ""))
	wantProtection(false)
	follow(strings.NewReplacer("photos ceph", "photos main", "minio:photos ceph:photos", "ceph:photos minio:photos").Replace(strings.Join(blocks[1:], "")))
	m.wantPlacement(t, "photos", "main false")
	wantProtection(false)
}

func TestADefaultRetentionDoesNotKeepObjectsFromTheirOwn(t *testing.T) {
	t.Parallel()
	m := startMoveBetween(t, startBuiltInServer(t), startBuiltInServer(t))
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).as(m.gateway.key)
	m.awaitReports(t, 2)
	const rule = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>%s</Mode><Days>30</Days>" +
		"</DefaultRetention></Rule></ObjectLockConfiguration>"
	until := time.Now().AddDate(0, 0, 7).UTC().Format("2006-01-02T15:04:05")
	for bucket, mode := range pairs("first-move", "COMPLIANCE", "move-back", "GOVERNANCE") {
		m.first.do(t, object("PUT", bucket, "", "X-Amz-Bucket-Object-Lock-Enabled", "true"))
		m.first.do(t, object("PUT", bucket, fmt.Sprintf(rule, mode)).with("object-lock", ""))
		m.first.do(t, object("PUT", bucket+"/a", "a", "X-Amz-Object-Lock-Mode", "COMPLIANCE", "X-Amz-Object-Lock-Retain-Until-Date", until+"Z"))
		m.command(t, "bucket assign %s 000000000000 --backend main", bucket)
		m.command(t, "bucket prepare %s ceph", bucket)
		if bucket == "move-back" {
			m.second.do(t, object("PUT", bucket, fmt.Sprintf(rule, mode)).with("object-lock", ""))
		}
		m.second.do(t, object("PUT", bucket+"/a", "a"))
		m.command(t, "bucket freeze %s", bucket)
		m.command(t, "bucket switch %s ceph", bucket)
		gateway.want(t, object("GET", bucket+"/a", "").with("retention", ""), 200, "COMPLIANCE", until)
		m.second.want(t, object("GET", bucket, "").with("object-lock", ""), 200, mode)
	}
}

// TestTheDurationOfAFreeze logs the time of a switch with and without tags. DOORWARD_OBJECTS sets the number of objects.
func TestTheDurationOfAFreeze(t *testing.T) {
	tier.Long(t, tier.Servers)
	objects, err := strconv.Atoi(cmp.Or(os.Getenv("DOORWARD_OBJECTS"), "1000"))
	must(t, err)
	m := startMoveBetween(t, startMinIOServer(t), startMinIOServer(t))
	yearAgo := time.Now().AddDate(-1, 0, 0).UTC().Format(time.RFC3339)
	var filling sync.WaitGroup
	for server, header := range map[endpoint][]string{m.first: {"X-Minio-Source-Mtime", yearAgo}, m.second: nil} {
		server.do(t, object("PUT", "photos", ""))
		for worker := range 8 {
			filling.Go(func() {
				for n := worker; n < objects; n += 8 {
					server.try(t, object("PUT", fmt.Sprint("photos/", n%100, "/", n), "x", header...))
				}
			})
		}
	}
	filling.Wait()
	m.command(t, "backend add ceph")
	m.command(t, "bucket assign photos 000000000000 --backend main")
	gateway, _ := m.join(t, program(t, "doorward"), append(m.both, "--measure-quotas-only=true")...)
	gateway.awaitReady(t)
	m.command(t, "bucket freeze photos")
	for _, command := range []string{"compare photos ceph --keys", "compare photos ceph --keys", "switch photos ceph --accept hidden"} {
		began := time.Now()
		if out := m.command(t, "bucket %s", command); !strings.Contains(out, fmt.Sprintf("Compared %d objects", objects)) {
			t.Error(out)
		}
		t.Logf("%s: %v", command, time.Since(began))
	}
}

func TestNoLockedBucketMovesToAServerThatBypassesLocks(t *testing.T) {
	t.Parallel()
	stock, _ := startServer(t)
	m := startMoveBetween(t, startBuiltInServer(t), stock)
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).as(m.gateway.key)
	m.awaitReports(t, 2)
	m.first.do(t, object("PUT", "vault", "", "X-Amz-Bucket-Object-Lock-Enabled", "true"))
	m.command(t, "bucket assign vault 000000000000 --backend main")
	m.command(t, "bucket prepare vault ceph")
	m.command(t, "bucket freeze vault")
	m.wantFailure(t, m.gateway.key, "bucket switch vault ceph", "backend_supports")

	gateway.do(t, object("PUT", "plain", ""))
	gateway.do(t, object("PUT", "plain", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>").with("versioning", ""))
	lock := object("PUT", "plain", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>").with("object-lock", "")
	gateway.want(t, lock, 501, "object-lock")
	stock.do(t, lock)
	gateway.do(t, lock)
}

func TestAMovedBucketKeepsItsLockedFolderObjects(t *testing.T) {
	t.Parallel()
	m := startMoveBetween(t, startBuiltInServer(t), startBuiltInServer(t))
	m.command(t, "backend add ceph")
	gateway := m.startRestartable(t, m.both...).as(m.gateway.key)
	m.awaitReports(t, 2)
	retention := "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>" + time.Now().AddDate(7, 0, 0).UTC().Format(time.RFC3339) + "</RetainUntilDate></Retention>"
	for _, bucket := range []string{"vault", "lossy"} {
		m.first.do(t, object("PUT", bucket, "", "X-Amz-Bucket-Object-Lock-Enabled", "true"))
		m.command(t, "bucket assign %s 000000000000", bucket)
		gateway.do(t, object("PUT", bucket+"/job/", ""))
		gateway.do(t, object("PUT", bucket+"/job/", retention).with("retention", ""))
		m.command(t, "bucket prepare %s ceph", bucket)
		m.command(t, "bucket freeze %s", bucket)
	}
	if out := m.command(t, "bucket compare vault ceph"); !strings.Contains(out, "Not copied yet (folder)") {
		t.Errorf("the comparison prints %s", out)
	}
	m.wantFailure(t, m.gateway.key, "bucket switch vault ceph --force", "--accept folder")
	m.second.want(t, object("GET", "vault/job/", ""), 404)
	m.command(t, "bucket switch vault ceph")
	m.second.want(t, object("GET", "vault/job/", "").with("retention", ""), 200, "COMPLIANCE")
	m.command(t, "bucket switch lossy ceph --accept folder")
	m.second.want(t, object("GET", "lossy/job/", ""), 404)
}
