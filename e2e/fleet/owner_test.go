package fleet

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/test/tenanttest"
)

// TestAStoreThatRootRestoresIsTheServices restores a backup as administrators do, as root, into
// the folder of a service that runs as another user, which then starts.
func TestAStoreThatRootRestoresIsTheServices(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("NOT TESTED: this needs root")
	}
	const service = 65534
	f, dir := open(t)
	ctx := t.Context()
	in := func(name string) string { return filepath.Join(dir, name) }
	free, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	api, peer := free[0], free[1]
	tenant := tenanttest.StartRemote(t, tenanttest.API{Endpoint: f.API(0), AccessKeyID: f.AccessKey, Secret: f.SecretKey}, append(f.Peers(), peer)...)
	if err := os.WriteFile(in("pass"), []byte("Correct-Horse-1 battery"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"user", "create", "alice"}, {"backup", "save", in("store.age"), "--passphrase-file", in("pass")}} {
		if _, err := f.Doorward(ctx, 0, args...); err != nil {
			t.Fatal(err)
		}
	}
	prepare := fmt.Sprintf(`chmod 711 . && cp %s doorward && install -o %d -m 600 root.key service.key && install -d -o %d -m 700 restored`, binary(t, "doorward"), service, service)
	run := exec.CommandContext(ctx, "sh", "-c", prepare)
	run.Dir = dir
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for node := range 3 {
		if err := f.StopNode(node); err != nil {
			t.Fatal(err)
		}
	}
	flags := []string{"--data", in("restored"), "--encryption-key-file", in("service.key"), "--listen", api, "--peer-listen", peer}
	restore := append([]string{"backup", "restore", in("store.age"), "--passphrase-file", in("pass")}, flags...)
	if out, err := exec.CommandContext(ctx, in("doorward"), restore...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	server := exec.CommandContext(ctx, in("doorward"), append([]string{"server"}, flags...)...)
	server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: service, Gid: service}}
	said := new(bytes.Buffer)
	server.Stdout, server.Stderr = said, said
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Process.Kill() }) // if the tenant fails
	out, err := f.Doorward(ctx, 0, "status", "--ready", "--endpoint", "http://"+api, "--wait", "20s")
	if err == nil {
		out, err = f.Doorward(ctx, 0, "user", "list", "--endpoint", "http://"+api)
	}
	if err == nil {
		tenant.Check(tenanttest.API{Endpoint: "http://" + api, AccessKeyID: f.AccessKey, Secret: f.SecretKey})
	}
	_ = server.Process.Kill()
	_ = server.Wait()
	if err != nil || !strings.Contains(out, "alice") {
		t.Errorf("%s, %v\n%s", out, err, said)
	}
}
