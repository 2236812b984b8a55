package console

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

const (
	adBase     = "DC=corp,DC=test"
	adUsers    = "CN=Users," + adBase
	adAdmin    = "Administrator@corp.test"
	adPassword = "Test-pass-1" // of every account
	adAnn      = "CN=Ann," + adUsers
)

// activeDirectory is a Samba domain controller that serves only LDAP.
type activeDirectory struct {
	*testing.T
	dir string
}

func (d activeDirectory) path(name string) string { return filepath.Join(d.dir, name) }

func (d activeDirectory) try(input, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(d.Context(), program, args...)
	cmd.Dir, cmd.Stdin, cmd.Env = d.dir, strings.NewReader(input), append(os.Environ(), "LDAPTLS_CACERT="+d.path("ca.crt"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", program, err, out)
	}
	return string(out), err
}

func (d activeDirectory) run(input, program string, args ...string) string {
	d.Helper()
	out, err := d.try(input, program, args...)
	if err != nil {
		d.Fatal(err)
	}
	return out
}

var asAdministrator = []string{"-x", "-H", "ldaps://127.0.0.1", "-D", adAdmin, "-y", "password"}

func (d activeDirectory) change(ldif string, args ...any) {
	d.Helper()
	d.run(fmt.Sprintf(ldif, args...), "ldapmodify", append(asAdministrator, "-a")...)
}

func (d activeDirectory) modify(dn, operation, attribute string, value any) {
	d.Helper()
	d.change("dn: %s\nchangetype: modify\n%s: %s\n%[3]s: %v\n", dn, operation, attribute, value)
}

func (d activeDirectory) addUser(dn, name string) {
	d.Helper()
	var quoted []byte
	for _, r := range `"` + adPassword + `"` {
		quoted = binary.LittleEndian.AppendUint16(quoted, uint16(r))
	}
	d.change("dn: %s\nobjectClass: user\nsAMAccountName: %s\nuserPrincipalName: ann.obrien@corp.test\nuserAccountControl: 512\nunicodePwd:: %s\n",
		dn, name, base64.StdEncoding.EncodeToString(quoted))
}

func startSamba(t *testing.T) activeDirectory {
	d := activeDirectory{t, t.TempDir()}
	if err := errors.Join(os.Mkdir(d.path("run"), 0o755), os.WriteFile(d.path("password"), []byte(adPassword), 0o600)); err != nil {
		t.Fatal(err)
	}
	// Go rejects the certificate that Samba generates, because it has no subject alternative name.
	const newKey = "req -x509 -newkey rsa:2048 -nodes "
	d.run("", "openssl", strings.Fields(newKey+"-subj /CN=ca -keyout ca.key -out ca.crt")...)
	d.run("", "openssl", strings.Fields(newKey+"-subj /CN=dc -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -keyout dc.key -out dc.crt")...)
	d.run("", "samba-tool", "domain", "provision", "-s", os.DevNull, "--targetdir="+d.dir, "--realm=CORP.TEST", "--domain=CORP", "--host-name=dc1", "--host-ip=127.0.0.1",
		"--server-role=dc", "--dns-backend=NONE", "--adminpass="+adPassword, "--option=interfaces=lo", "--option=bind interfaces only=yes",
		"--option=pid directory="+d.path("run"), "--option=ncalrpc dir="+d.path("run/rpc"), "--option=log file="+d.path("log"), "--option=vfs objects=dfs_samba4 acl_xattr xattr_tdb")
	p, err := process.Start(t.Context(), d.path("output"), nil, "/usr/sbin/samba", "--foreground", "--debug-stdout", "-M", "single", "-s", d.path("etc/smb.conf"), "--option=server services=ldap",
		"--option=tls certfile="+d.path("dc.crt"), "--option=tls keyfile="+d.path("dc.key"), "--option=tls cafile="+d.path("ca.crt"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Stop() })
	if err := p.Until(t.Context(), func() error {
		_, err := d.try("", "ldapsearch", append(asAdministrator, "-b", adBase, "-s", "base")...)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return d
}

// inOwnNetwork reports whether the test runs in a network namespace with only loopback. Otherwise it runs the test there.
func inOwnNetwork(t *testing.T) bool {
	if os.Getenv("DOORWARD_TEST_NETWORK") != "" {
		return true
	}
	if os.Getuid() != 0 {
		t.Skip("NOT TESTED: a network namespace needs root")
	}
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), "unshare", "--net", "--fork", "--kill-child", "sh", "-c", `ip link set lo up && exec "$0" -test.run "^$1\$" -test.v`, self, t.Name())
	run.Env = append(os.Environ(), "DOORWARD_TEST_NETWORK=own")
	if out, err := run.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// createServiceAccount creates a service account of the user who is signed in, and returns the store with its key.
func (b *browser) createServiceAccount(s store) store {
	b.Helper()
	b.visit("#/account")
	b.press("Create a service account")
	b.check("Everything that the user can do")
	b.press("Create")
	b.see("shown only once")
	key := b.run(`return [...document.querySelectorAll("dialog code")].map((c) => c.innerText)`).([]any)
	s.AccessKeyID, s.SecretAccessKey = key[0].(string), key[1].(string)
	b.press("I have saved it")
	return s
}

// homeFolder returns the home folder that the page links to, as BUCKET/FOLDER/.
func (b *browser) homeFolder() string {
	b.Helper()
	b.see("Home folder")
	return b.run(`return [...document.querySelectorAll("h2")].find((h) => h.innerText === "Home folder").nextSibling.innerText`).(string)
}

// awaits waits until a command succeeds, or until the store denies it.
func (s store) awaits(t *testing.T, succeeds bool, args ...string) {
	t.Helper()
	wait.For(t, func() error {
		out, err := s.try(args...)
		if exit, _ := errors.AsType[*exec.ExitError](err); succeeds && err == nil || !succeeds && exit != nil && exit.ExitCode() == 2 {
			return nil
		}
		return fmt.Errorf("doorward %s: %v, want success: %v: %s", args, err, succeeds, out)
	})
}

func TestAUsersTimeAtActiveDirectory(t *testing.T) {
	tier.Long(t, tier.Console)
	requirePrograms(t, "/usr/sbin/samba", "samba-tool", "ldapmodify", "openssl", "ip")
	if !inOwnNetwork(t) { // Samba's ports are fixed
		return
	}
	d := startSamba(t)
	d.modify(adBase, "replace", "lockoutThreshold", 5)
	d.addUser(adAnn, "o'brien")
	staff, auditors := "CN=Staff,"+adUsers, "CN=Auditors,"+adUsers
	d.change("dn: %s\nobjectClass: group\nmember: %s\n\ndn: %s\nobjectClass: group\n", staff, adAnn, auditors)

	address, data := reserveAddress(t), t.TempDir()
	settings := []string{
		"DOORWARD_LDAP_URL=ldaps://" + reserveAddress(t) + ", ldaps://127.0.0.1", // the first controller is down
		"DOORWARD_LDAP_AUTHORITIES=" + d.path("ca.crt"), "DOORWARD_LDAP_LOOKUP_DN=" + adAdmin, "DOORWARD_LDAP_LOOKUP_PASSWORD_FILE=" + d.path("password"),
		"DOORWARD_LDAP_USER_BASE=" + adUsers, "DOORWARD_LDAP_USER_FILTER=(&(objectClass=user)(|(sAMAccountName=%s)(userPrincipalName=%s)))",
		"DOORWARD_LDAP_NAME_ATTRIBUTE=sAMAccountName", "DOORWARD_LDAP_GROUP_BASE=" + adUsers, "DOORWARD_LDAP_GROUP_FILTER=(&(objectClass=group)(member=%d))",
	}
	s, node := serveAt(t, address, data, settings...)
	checkDirectory := func() { // a new leader checks at once
		node.Stop()
		_, node = serveAt(t, address, data, settings...)
	}
	s.doorward(t, "ldap", "attach", auditors, "auditor")
	b, l := open(t, s.Endpoint), newLaptop(t)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	b.visit("#/providers")
	b.press("Add home folders")
	b.fill("Group", staff)
	b.fill("Bucket", "home")
	b.press("Add")
	b.see("home-folders@home")
	b.press("Sign out")
	signIn := func(name, password string) {
		t.Helper()
		b.chooseDirectory()
		b.fill("Name", name)
		b.fill("Password or secret key", password)
		b.press("Sign in")
	}
	signOut := func() {
		b.run(`sessionStorage.clear()`)
		b.navigate("about:blank")
		b.navigate(s.Endpoint)
	}

	// First sign-in. Three typing errors stay below the threshold of five.
	for range 3 {
		signIn(`CORP\o'brien`, "typo")
		b.see("password is incorrect")
	}
	if entry := d.run("", "ldapsearch", append(asAdministrator, "-b", adAnn, "badPwdCount")...); !strings.Contains(entry, "badPwdCount: 3\n") {
		t.Errorf("after three wrong passwords: %s", entry)
	}
	signIn(`CORP\o'brien`, adPassword)
	b.see("doorward login " + s.Endpoint)
	home := b.homeFolder()

	// Service account, and the command line with the user principal name.
	program := b.createServiceAccount(s)
	login := l.startLogin(nil, s.Endpoint)
	b.navigate(login.address)
	signIn("ann.obrien@corp.test", adPassword)
	b.see(login.code)
	b.pressForCommand("Approve", login)
	login.succeeds(t, "Your home folder is s3://"+home)

	// A change of group reaches the service account, and the check does not sign the user out.
	program.awaits(t, false, "group", "list")
	d.modify(auditors, "add", "member", adAnn)
	checkDirectory()
	program.awaits(t, true, "group", "list")
	l.expect(true, "federated-user/o'brien", l.doorward, "whoami")
	d.modify(auditors, "delete", "member", adAnn)
	checkDirectory()
	program.awaits(t, false, "group", "list")
	program.awaits(t, true, "whoami")

	// After a rename, the user has the same home folder and needs new service accounts.
	d.modify(adAnn, "replace", "sAMAccountName", "lee")
	checkDirectory()
	program.awaits(t, false, "whoami")
	b.navigate(s.Endpoint + "/console/")
	signOut()
	signIn("lee", adPassword)
	if after := b.homeFolder(); after != home {
		t.Errorf("the home folder %s has become %s", home, after)
	}
	program = b.createServiceAccount(s)

	// The account expires, and is extended.
	const secondsFrom1601 = 11644473600
	d.modify(adAnn, "replace", "accountExpires", (time.Now().Add(-time.Hour).Unix()+secondsFrom1601)*10_000_000)
	checkDirectory()
	program.awaits(t, false, "whoami")
	signOut()
	signIn("lee", adPassword)
	b.see("password is incorrect")
	d.modify(adAnn, "replace", "accountExpires", 0)
	checkDirectory()
	program.awaits(t, true, "whoami")

	// The user leaves. A successor with the same names gets neither the key nor the folder.
	d.change("dn: %s\nchangetype: delete\n", adAnn)
	checkDirectory()
	program.awaits(t, false, "whoami")
	d.addUser(adAnn, "lee")
	d.modify(staff, "add", "member", adAnn)
	signIn("lee", adPassword)
	if b.homeFolder() == home {
		t.Errorf("the successor has the home folder %s", home)
	}
	program.awaits(t, false, "whoami")
}
