package backends

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// writeWithVersitygw moves a bucket that versitygw has written to dir/climate.
func writeWithVersitygw(t *testing.T, dir string) {
	old, key := shortTempDir(t), newBackendKey()
	server := startVersitygw(t, old, key)
	e := endpoint{server.URL, key}
	e.do(t, object("PUT", "climate", ""))
	e.do(t, object("PUT", "climate", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>").with("versioning", ""))
	e.do(t, object("PUT", "climate/raw/kept", "data", "X-Amz-Meta-Station", "north", "X-Amz-Tagging", "grade=a", "Content-Encoding", "br"))
	e.do(t, object("PUT", "climate/empty/", ""))
	e.do(t, object("PUT", "climate/withdrawn", "data"))
	e.do(t, object("DELETE", "climate/withdrawn", ""))
	id := e.do(t, object("POST", "climate/unfinished", "").with("uploads", "")).element("UploadId")
	e.do(t, object("PUT", "climate/unfinished", "part").with("uploadId", id, "partNumber", "1"))
	must(t, server.Kill())
	must(t, os.Rename(filepath.Join(old, "objects", "climate"), filepath.Join(dir, "climate")))
}

func TestTheGuideReplacesVersitygw(t *testing.T) {
	t.Parallel()
	stage.Require(t, "setfacl")
	directory := slapdtest.Start(t)
	s, work := startSharedWith(t, directory, "--access-log-reads", "climate", "--access-log-flush-seconds", "1"), t.TempDir()
	writeWithVersitygw(t, s.objects)
	conn, err := goldap.DialURL(directory)
	must(t, err)
	defer conn.Close()
	must(t, conn.Bind(slapdtest.LookupDN, slapdtest.LookupPassword))
	must(t, conn.Add(&goldap.AddRequest{DN: "cn=climate,ou=groups," + slapdtest.Base, Attributes: []goldap.Attribute{
		{Type: "objectClass", Vals: []string{"posixGroup"}}, {Type: "gidNumber", Vals: []string{"5000"}}, {Type: "memberUid", Vals: []string{"alice"}},
	}}))

	page, err := os.ReadFile("../../docs/replace-versitygw.md")
	must(t, err)
	for _, file := range regexp.MustCompile("(?s)`(\\w+\\.(?:json|yaml))`[^`]*:\n\n```(?:json|yaml)\n(.*?)```").FindAllSubmatch(page, -1) {
		must(t, os.WriteFile(filepath.Join(work, string(file[1])), file[2], 0o600))
	}
	must(t, os.WriteFile(filepath.Join(work, "alice.secret"), []byte("an-old-secret-of-alice"), 0o600))
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllSubmatch(page, -1)
	local := strings.NewReplacer("/srv/data", s.objects, "chgrp -R 5000", "chgrp -R 100", // the host does not have the directory's groups
		"doorward activity s3", "doorward activity --gateway "+s.gateway.url+" s3")
	runNext := func(as endpoint) string {
		t.Helper()
		script := fmt.Sprintf("cd %s; PATH=%s:$PATH\n%s", work, filepath.Dir(program(t, "doorward")), local.Replace(string(blocks[0][1])))
		blocks = blocks[1:]
		out, err := s.run(t, as, "sh", "-ec", script)
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return out
	}

	runNext(s.gateway)
	runNext(s.gateway)
	alice := s.signInWithLDAP()
	runNext(s.gateway)
	runNext(s.gateway)
	oldKey := endpoint{s.gateway.url, sigv4.Credentials{AccessKeyID: "alice_lab", Secret: "an-old-secret-of-alice"}}
	if got := oldKey.want(t, object("HEAD", "climate/raw/kept", ""), 200).header; got.Get("X-Amz-Meta-Station") != "north" || got.Get("Content-Encoding") != "br" {
		t.Errorf("the object has the headers %v", got)
	}
	oldKey.want(t, object("GET", "climate/raw/kept", "").with("tagging", ""), 200, "<Key>grade</Key>")
	oldKey.want(t, object("GET", "climate/withdrawn", ""), 404)
	oldKey.want(t, object("GET", "climate", "").with("list-type", "2"), 200, "<KeyCount>2<", "<Key>empty/<")
	oldKey.want(t, object("DELETE", "climate/raw/kept", ""), 403)

	runNext(alice)
	var created struct {
		ID     iam.AccessKeyID `json:"access_key_id"`
		Secret string          `json:"secret_access_key"`
	}
	must(t, json.Unmarshal([]byte(s.shell(0, "cat "+work+"/job.json")), &created))
	job := s.newKey(endpoint{s.gateway.url, sigv4.Credentials{AccessKeyID: created.ID, Secret: created.Secret}}, "sts", "assume-role")
	job.do(t, object("PUT", "climate/raw/run/result", "x"))
	s.wantOwner("10001:100 660", "climate/raw/run/result")

	s.shell(0, "chmod 1777 .") // for the bucket of the access log
	runNext(s.gateway)
	leader := s.signInWithLDAP()
	s.checkLeader(leader)
	if out := runNext(leader); !strings.Contains(out, "raw/kept") || len(blocks) > 0 {
		t.Errorf("%d blocks are left, and the leader reads:\n%s", len(blocks), out)
	}
	s.checkReports(leader)

	s.doorward(t, s.gateway, "ldap", "detach", slapdtest.AliceDN, "climate-leader")
	must(t, conn.Del(goldap.NewDelRequest(slapdtest.AliceDN, nil)))
	s.doorward(t, s.gateway, "ldap", "check", "--confirm", "1")
	wait.Until(t, "a leaver's keys end", func() bool {
		return oldKey.try(t, object("HEAD", "climate/raw/kept", "")).status == 403 && job.try(t, object("HEAD", "climate/raw/kept", "")).status != 200
	})
}

// checkLeader waits until a read is logged, and checks that the leader sees no other bucket.
func (s *sharedSite) checkLeader(leader endpoint) {
	t, gateway := s.t, "--gateway="+s.gateway.url
	wait.For(t, func() error {
		leader.do(t, object("HEAD", "climate/raw/kept", ""))
		out, err := s.run(t, leader, program(t, "doorward"), "activity", gateway, "s3://climate/", "--output", "table")
		if !strings.Contains(out, "federated-user/alice") || strings.Contains(out, "(root)") {
			return fmt.Errorf("the leader's log is %q, %v", out, err)
		}
		return nil
	})
	for _, args := range [][]string{{"usage"}, {"usage", "--bucket", "scratch"}, {"activity", gateway}, {"activity", gateway, "s3://scratch/"}} {
		if out, err := s.run(t, leader, program(t, "doorward"), args...); err == nil || !strings.Contains(err.Error(), "not authorized") {
			t.Errorf("%q: %s, %v", args, out, err)
		}
	}
}

func (s *sharedSite) checkReports(leader endpoint) {
	t := s.t
	for _, args := range [][]string{
		{"access", "s3://climate"}, {"access", "--user", "alice"},
		{"explain", "--user", "alice", "--action", "s3:GetObject", "--resource", "s3://climate/a"},
	} {
		s.awaitOutput(t, "if the file permissions allow it", append(args, "--output", "table")...)
	}
	if out := s.doorward(t, leader, "access", "--output", "json"); strings.Contains(out, `"all"`) {
		t.Errorf("the leader's own access is unconditional: %s", out)
	}
	if out := s.doorward(t, s.gateway, "review", "--output", "table"); !strings.Contains(out, "LDAP directory") || strings.Contains(out, "federated-user/alice") {
		t.Errorf("the review names the wrong grantor:\n%s", out)
	}
	if _, err := s.run(t, s.gateway, program(t, "doorward"), "bucket", "limit", "s3://climate/raw/", "--storage", "1MB"); err == nil {
		t.Error("a folder has got a quota")
	}
}

func TestSharedFoldersWithAnACLAreMeasured(t *testing.T) {
	t.Parallel()
	stage.Require(t, "setfacl")
	s := serveShared(t, newSharedDir(t, ""))
	s.shell(0, `install -d -m 770 project project/group project/root closed
		for folder in project project/group project/root closed; do echo data >$folder/file; done
		setfacl -m u:1001:rwx project; setfacl -m g:5000:rx project/group`)
	for _, bucket := range []string{"project", "closed"} {
		s.doorward(t, s.gateway, "bucket", "limit", bucket, "--objects", "100")
	}
	s.awaitOutput(t, `"objects": 2`, "bucket", "show", "project", "--output", "json")
	if out := s.doorward(t, s.gateway, "bucket", "show", "closed", "--output", "json"); strings.Contains(out, "measured") {
		t.Errorf("an unreadable bucket has a size: %s", out)
	}
}
