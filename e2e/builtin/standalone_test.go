package builtin

import (
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// standalone is the volume and the ports of `doorward standalone`. deploy/compose/test-standalone runs it in a container.
type standalone struct {
	*testing.T
	dir, api, s3 string
	user, secret string
	running      *exec.Cmd
	command      []string // that precedes the word standalone
	log          string   // the file with the warnings of the last start
	attributes   *syscall.SysProcAttr
}

func newStandalone(t *testing.T) *standalone {
	t.Parallel()
	s := &standalone{T: t, user: "minioadmin", secret: "minioadmin", command: []string{"../../bin/doorward"}, log: filepath.Join(t.TempDir(), "log")}
	addresses, err := freeport.Addresses(2)
	s.must(err)
	s.api, s.s3 = addresses[0], addresses[1]
	s.dir, err = os.MkdirTemp("", "one") // short, for the sockets in it
	s.must(err)
	t.Cleanup(func() {
		s.stop()
		t.Log(s.readLog())
		os.RemoveAll(s.dir)
	})
	return s
}

func (s *standalone) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *standalone) expect(want, got string) {
	s.Helper()
	if !strings.Contains(got, want) {
		s.Fatalf("want %q in: %s", want, got)
	}
}

func (s *standalone) stop() {
	if s.running == nil || s.running.ProcessState != nil {
		return
	}
	s.running.Process.Signal(os.Interrupt)
	if err := s.running.Wait(); err != nil {
		s.Errorf("the stop failed: %v", err)
	}
}

func (s *standalone) prepare(variables []string) {
	s.stop()
	s.running = exec.Command(s.command[0], slices.Concat(s.command[1:], []string{"standalone", "--data", s.dir, "--listen", s.api, "--gateway", s.s3})...)
	s.running.Env = append([]string{"DOORWARD_ADMIN_USER=" + s.user, "DOORWARD_ADMIN_SECRET=" + s.secret}, variables...)
}

// start returns as soon as the port accepts connections, so that the next request arrives during the start.
func (s *standalone) start(variables ...string) {
	s.prepare(variables)
	log, err := os.Create(s.log)
	s.must(err)
	defer log.Close()
	s.running.Stderr = log
	s.running.SysProcAttr = s.attributes
	s.must(s.running.Start())
	wait.Until(s.T, "the port is open", func() bool {
		conn, err := net.Dial("tcp", s.s3)
		return err == nil && conn.Close() == nil
	})
}

func (s *standalone) readLog() string {
	text, _ := os.ReadFile(s.log) // there is none before the first start
	return string(text)
}

func (s *standalone) failToStart(variables ...string) string {
	s.prepare(variables)
	output, err := s.running.CombinedOutput()
	if err == nil {
		s.Fatalf("the exit code is 0: %s", output)
	}
	return string(output)
}

// run returns the output of a command, followed by its exit status.
func (s *standalone) run(words string) string {
	command := exec.Command("../../bin/doorward", strings.Fields(words)...)
	command.Env = []string{"HOME=" + s.dir, "DOORWARD_ENDPOINT=http://" + s.api, "AWS_ACCESS_KEY_ID=" + s.user, "AWS_SECRET_ACCESS_KEY=" + s.secret}
	output, _ := command.CombinedOutput()
	return string(output) + command.ProcessState.String()
}

// send returns the status and body of a request that claims to be forwarded. The target can begin with HOST@.
func (s *standalone) send(service sigv4.Service, method, target, body string) string {
	s.Helper()
	request, err := http.NewRequest(method, "http://"+target, strings.NewReader(body))
	s.must(err)
	request.Close = true
	if host, address, isVirtual := strings.Cut(target, "@"); isVirtual {
		request.URL.User = nil
		request.Host = host + address[strings.IndexByte(address, ':'):strings.IndexByte(address, '/')]
	}
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.user), Secret: s.secret}
	s.must(sigv4.Sign(request, key, "us-east-1", service, sigv4.HexBody([]byte(body)), iam.At(time.Now())))
	request.Header.Set("X-Forwarded-For", "192.0.2.7")
	response, err := http.DefaultClient.Do(request)
	s.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.must(err)
	return response.Status + " " + string(text)
}

func TestStandaloneAppliesItsVariablesBeforeItServes(t *testing.T) {
	s := newStandalone(t)
	s.start("DOORWARD_BUCKETS=app,logs")
	s.expect("200 OK", s.send("s3", "PUT", s.s3+"/logs/note", "kept"))
	s.expect("404", s.send("s3", "HEAD", s.s3+"/photos", ""))
	s.expect("20", s.send("s3", "PUT", s.s3+"/app?policy", `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::app"}]}`)[:2])

	s.start("DOORWARD_BUCKETS=app", "DOORWARD_ADMIN_SECRET=secondsecret")
	s.expect("SignatureDoesNotMatch", s.send("s3", "GET", s.s3+"/logs/note", ""))
	s.secret = "secondsecret"
	s.expect("200 OK kept", s.send("s3", "GET", s.s3+"/logs/note", ""))
	s.expect("403", s.send("s3", "HEAD", s.s3+"/app", ""))
	s.expect("204 No Content", s.send("s3", "DELETE", s.api+"/app?policy", ""))
}

func TestStandaloneNeedsARenameForAnotherAdministrator(t *testing.T) {
	s := newStandalone(t)
	s.start()
	s.expect("status 0", s.run("whoami"))
	_, remedy, _ := strings.Cut(s.failToStart("DOORWARD_ADMIN_USER=chief"), "`doorward ")
	s.start()
	s.expect("status 0", s.run(strings.Trim(remedy, "`\n")))
	s.expect("start with DOORWARD_ADMIN_USER=chief", s.failToStart())
	s.user = "chief"
	s.start()
	s.expect("status 0", s.run("user create deputy --secret-key Correct-Horse-1 --policy administrator"))

	// A user who only has the administrator's name gains nothing.
	deputy := *s
	deputy.user, deputy.secret = "deputy", "Correct-Horse-1"
	s.expect("status 0", deputy.run("user update chief --new-name former"))
	s.expect("status 0", deputy.run("user create chief"))
	s.secret = "secondsecret"
	s.start()
	s.expect("AccessDenied", s.send("iam", "GET", s.api+"/?Action=ListUsers&Version=2010-05-08", ""))
}

func TestStandaloneTrustsNothingOnLoopback(t *testing.T) {
	s := newStandalone(t)
	create := "/?Action=CreateUser&Version=2010-05-08&UserName="
	s.start()
	s.expect("200 OK", s.send("iam", "GET", s.api+create+"alice", ""))
	s.expect("200 OK", s.send("iam", "GET", s.s3+create+"bob", ""))
	if log := s.run("audit tail -o json"); strings.Contains(log, "192.0.2.7") {
		t.Errorf("a client has chosen its address: %s", log)
	}
	s.expect("must begin with https", s.run("oidc create http://"+s.api+" --client-id app"))

	s.start("DOORWARD_TRUSTED_PROXIES=127.0.0.1")
	s.expect("200 OK", s.send("iam", "GET", s.s3+create+"carol", ""))
	s.expect("192.0.2.7", s.run("audit tail -o json"))
}

func TestStandaloneLeavesTheVolumeOfMinIOUnchanged(t *testing.T) {
	s := newStandalone(t)
	s.must(os.Mkdir(filepath.Join(s.dir, ".minio.sys"), 0o700))
	s.expect("another server", s.failToStart())
	if entries, _ := os.ReadDir(s.dir); len(entries) != 1 {
		t.Errorf("the volume has %v", entries)
	}
}

// systemd, timeout and a host's shutdown send SIGTERM to the file server too.
func TestStandaloneStoresItsAccessLogAfterSIGTERMToAllProcesses(t *testing.T) {
	s := newStandalone(t)
	s.attributes = &syscall.SysProcAttr{Setpgid: true}
	s.start("DOORWARD_BUCKETS=app")
	s.expect("status 0", s.run("activity enable"))
	s.start()
	s.expect("200 OK", s.send("s3", "PUT", s.s3+"/app/last-upload", "content"))
	s.must(syscall.Kill(-s.running.Process.Pid, syscall.SIGTERM))
	s.must(s.running.Wait())
	s.start()
	s.expect("last-upload", s.run("activity s3://app/ --gateway http://"+s.s3))
}
