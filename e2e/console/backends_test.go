package console

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
)

func TestTheConsoleServesSeveralServersAndCopiesOnlyWithinOne(t *testing.T) {
	tier.Long(t, tier.Console)
	t.Parallel()
	first, second, key, more := versitygw(t), versitygw(t), store{}.file(t, "backend:backend-secret\n"), t.TempDir()
	address, err := freeport.Addresses(3)
	if err == nil {
		err = os.WriteFile(filepath.Join(more, "ceph.yaml"), []byte("backend: "+second+"\nbackend_key_file: "+key+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	s := serve(t, "DOORWARD_S3_URL=http://"+address[0], "DOORWARD_PEER_LISTEN="+address[2], "DOORWARD_PEER_PLAIN=true", "DOORWARD_PEER_GOSSIP=off")
	gateway, err := process.Start(t.Context(), filepath.Join(t.TempDir(), "log"), nil, "../../bin/doorward", "gateway", "--listen", address[0], "--http", address[1],
		"--store", s.Endpoint, "--console", s.Endpoint, "--plain", "--nodes", address[2], "--state", t.TempDir(), "--backend", first, "--backend-key-file", key, "--more-backends", more)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { gateway.Stop() })
	s.Gateway = "http://" + address[0]
	s.doorward(t, "status", "--ready", "--endpoint", "http://"+address[1], "--wait", "1m")
	s.doorward(t, "backend", "add", "ceph")
	for bucket, backend := range map[string]string{"photos": "ceph", "pictures": "ceph", "papers": "main"} {
		s.doorward(t, "bucket", "assign", bucket, "000000000000", "--backend", backend)
		s.putFiles(t, bucket, "", bucket+"/"+backend+".txt", backend)
	}

	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/buckets")
	b.see("S3 server ceph")
	b.review("several-servers")
	b.openFolder("papers", "")
	b.see("main.txt")
	b.openFolder("photos", "", "ceph.txt")
	b.press("Copy")
	b.run(`(await field("Destination bucket")).focus()`)
	b.fill("Destination bucket", "p")
	offered := b.run(`const options = () => [...top().querySelectorAll("[role=option]")].map((o) => o.textContent).join(" ");
		await patiently("suggestions", () => options().includes("pictures"));
		return options()`).(string)
	if strings.Contains(offered, "papers") {
		t.Errorf("the dialog offers %s", offered)
	}
	b.fill("Destination bucket", "papers")
	b.press("Copy")
	b.see("are at different S3 servers")
	b.fill("Destination bucket", "pictures")
	b.fill("Destination folder", "copied/")
	b.press("Copy")
	b.see("1 file copied.")
	s.wantFiles(t, "pictures/copied/ceph.txt", "ceph", "papers/ceph.txt", absent)

	s.doorward(t, "bucket", "freeze", "papers")
	b.openFolder("papers", "")
	b.see("This bucket is frozen")
	b.review("frozen-bucket")
}

func TestAnUploadInTheConsoleBelongsToItsUser(t *testing.T) {
	tier.Long(t, tier.Console)
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: a shared file system, because only root can act as other users")
	}
	root := shortTempDir(t)
	lab := filepath.Join(root, "lab")
	for _, err := range []error{os.Chmod(root, 0o755), os.Mkdir(lab, 0o755), os.Chown(lab, 1001, 100)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	s := start(t, "--s3", "--s3-root", root, "--s3-shared", "--data", shortTempDir(t), "--gateway", "127.0.0.1:0")
	s.doorward(t, "user", "create", "alice", "--secret-key-file", s.file(t, password), "--policy", "readwrite", "--posix-uid", "1001", "--posix-gid", "100")
	b := open(t, s.Endpoint)
	b.signIn("alice", password)
	b.see("Hello, alice")
	b.openFolder("lab", "")
	b.drop(s.file(t, "results"))
	b.see("1 file uploaded")
	var file syscall.Stat_t
	if err := syscall.Stat(filepath.Join(lab, "text"), &file); err != nil || file.Uid != 1001 || file.Gid != 100 {
		t.Errorf("the file belongs to %d:%d: %v", file.Uid, file.Gid, err)
	}

	b.part("omitted files and lost modes are reported", func(t *testing.T) {
		shell := exec.Command("sh", "-ec", "install -d -o 1001 runs\ninstall -o 1001 -m 600 text runs\nln -s /etc/passwd runs/link")
		shell.Dir = lab
		if out, err := shell.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		b.openFolder("lab", "runs/")
		b.see("This list is incomplete.")
		b.review("incomplete-list")
		b.openFolder("lab", "", "runs/")
		b.run(`HTMLAnchorElement.prototype.click = () => {}`) // so the browser saves no file
		b.press("Download")
		b.see("runs.zip")
		b.press("Download")
		b.see("The archive is saved, but it is incomplete.")
		b.review("incomplete-archive")
		b.press("Cancel")
		b.press("Rename")
		b.fill("New name", "done")
		b.press("Rename")
		b.see("File permissions can change")
		b.see("Some files will not be renamed.")
		b.review("shared-rename")
		if _, err := os.Stat(filepath.Join(lab, "done")); err == nil {
			t.Error("the folder was renamed before the confirmation")
		}
		b.press("Continue")
		b.see("1 file renamed.")
		if err := syscall.Stat(filepath.Join(lab, "done/text"), &file); err != nil || file.Mode&0o777 != 0o600 {
			t.Errorf("the renamed file has the mode %o: %v", file.Mode, err)
		}

		b.openFolder("lab", "done/", "text")
		b.press("Rename")
		b.fill("New name", "renamed")
		b.press("Rename")
		b.see("File permissions can change")
	})
}

func TestTheConsoleReportsIDsWithoutEffect(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startBuiltIn(t)
	s.doorward(t, "user", "create", "alice", "--posix-uid", "1001", "--posix-gid", "100", "--secret-key-file", s.file(t, password))
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.visit("#/users/alice")
	b.press("Sign-in")
	b.see("These IDs have no effect on files")
}
