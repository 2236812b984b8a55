package shutdown

import (
	"bufio"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/wait"
)

// sent is the part of an upload that precedes its pause. It exceeds the gateway's buffer.
var sent = strings.Repeat("x", 200_000)

// settleTime is for bytes to reach the S3 server, and for the server to act on a closed connection. It reports neither.
const settleTime = 500 * time.Millisecond

// pausedUpload is an upload of alice that lacks its last byte.
type pausedUpload struct {
	net.Conn
	responses *bufio.Reader
}

func (s *site) pauseUpload(key, payload string, header http.Header) pausedUpload {
	r, err := http.NewRequest("PUT", "http://"+s.s3+"/bucket/"+key, nil)
	s.must(err)
	r.Header = header
	s.must(sigv4.Sign(r, sigv4.Credentials{AccessKeyID: "alice", Secret: secret}, "us-east-1", sigv4.S3, payload, iam.At(time.Now())))
	conn, err := net.Dial("tcp", s.s3)
	s.must(err)
	s.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n", r.URL.Path, s.s3, len(sent)+1)
	s.must(r.Header.Write(conn))
	io.WriteString(conn, "\r\n")
	u := pausedUpload{conn, bufio.NewReader(conn)}
	if status := u.readStatus(); status != http.StatusContinue {
		s.Fatalf("the upload of %s begins with status %d", key, status)
	}
	_, err = io.WriteString(conn, sent)
	s.must(err)
	return u
}

// readStatus returns zero if there is no response.
func (u pausedUpload) readStatus() int {
	response, err := http.ReadResponse(u.responses, nil)
	if err != nil {
		return 0
	}
	return response.StatusCode
}

func (u pausedUpload) finish() (status int) {
	io.WriteString(u, "x")
	return u.readStatus()
}

func (s *site) createBucket() {
	s.must(s.createUser(s.Context(), s.newClient(), "alice"))
	s.waitForStatus(http.StatusOK, "alice", "PUT", "/bucket")
}

func (s *site) quarantine() {
	_, err := client.Change(s.Context(), s.newClient(), v1.QuarantineKey, v1.KeyToQuarantine{}, v1.AccessKeyID.Is("alice"))
	s.must(err)
}

// storedSize returns the size of an object's file, or -1 if there is none.
func (s *site) storedSize(key string) int {
	file, err := os.Stat(s.path("objects/bucket/" + key))
	if os.IsNotExist(err) {
		return -1
	}
	s.must(err)
	return int(file.Size())
}

func (s *site) startSeparateGateway() *service {
	health := s.reserveAddress()
	return s.startService(health, nil, append([]string{"gateway", "--sidecar-socket", s.path("socket"), "--state", s.path("gateway"), "--http", health}, s.startBackend()...)...)
}

func (v *service) countLogLines(message string) int {
	log, err := os.ReadFile(v.path("doorward-" + v.args[0] + ".log"))
	v.must(err)
	return strings.Count(string(log), message)
}

func TestAnUploadFinishesLongAfterAReloadHasBegun(t *testing.T) {
	for name, start := range map[string]func(*site) *service{
		"embedded": func(s *site) *service { return s.startFollower("gateway", s.startBackend()...) },
		"separate": func(s *site) *service {
			s.startFollower("sidecar", "--socket", s.path("socket"))
			return s.startSeparateGateway()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const maxStaleness = 5
			s := newSite(t)
			s.startNode()
			gateway := start(s)
			s.createBucket()
			upload := s.pauseUpload("k", sigv4.UnsignedPayload, http.Header{})
			_, err := s.newClient().UpdateSettings(t.Context(), client.Settings{"max_staleness": json.RawMessage(fmt.Sprint(maxStaleness))})
			s.must(err)
			s.must(syscall.Kill(gateway.running.ID(), syscall.SIGUSR2))
			wait.Until(t, "the reload begins", func() bool { return gateway.countLogLines("waiting for long transfers") > 0 })
			time.Sleep((maxStaleness + 1) * time.Second)
			if status := upload.finish(); status != http.StatusOK || s.storedSize("k") != len(sent)+1 {
				t.Errorf("status %d, and %d bytes are stored", status, s.storedSize("k"))
			}
			wait.Until(t, "the reload continues", func() bool { return gateway.countLogLines("handing over") > 0 })
			s.waitForStatus(http.StatusOK, "alice", "HEAD", "/bucket/k")
		})
	}
}

func TestVersitygwStoresNoInterruptedUpload(t *testing.T) {
	for name, interrupt := range map[string]func(*site, *service, []pausedUpload){
		"the client leaves": func(_ *site, _ *service, all []pausedUpload) {
			for _, u := range all {
				u.Close()
			}
		},
		"the gateway is killed": func(s *site, gateway *service, _ []pausedUpload) {
			s.must(gateway.running.Kill())
			gateway.start()
		},
		"the key is quarantined": func(s *site, _ *service, all []pausedUpload) {
			s.quarantine()
			for _, u := range all {
				if status := u.finish(); status != http.StatusForbidden {
					s.Errorf("status %d", status)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.startNode()
			gateway := s.startFollower("gateway", s.startBackend()...)
			s.createBucket()
			md5Sum, crc := md5.Sum([]byte(sent)), sigv4.NewChecksum("x-amz-checksum-crc32")
			io.WriteString(crc, sent)
			uploads := []pausedUpload{
				s.pauseUpload("none", sigv4.UnsignedPayload, http.Header{}),
				s.pauseUpload("sha256", sigv4.HexBody([]byte(sent)), http.Header{}),
				s.pauseUpload("md5", sigv4.UnsignedPayload, http.Header{"Content-Md5": {base64.StdEncoding.EncodeToString(md5Sum[:])}}),
				s.pauseUpload("crc32", sigv4.UnsignedPayload, http.Header{"X-Amz-Checksum-Crc32": {base64.StdEncoding.EncodeToString(crc.Sum(nil))}}),
			}
			time.Sleep(settleTime)
			interrupt(s, gateway, uploads)
			time.Sleep(settleTime)
			for _, key := range []string{"none", "sha256", "md5", "crc32"} {
				if size := s.storedSize(key); size >= 0 {
					t.Errorf("the object %s is stored with %d bytes", key, size)
				}
			}
		})
	}
}

func TestAnUploadFinishesWithASidecarOfTheLatestRelease(t *testing.T) {
	t.Parallel()
	released := releases.Doorward(t)
	s := newSite(t)
	s.startNode()
	var join struct{ Token string }
	s.run(&join, "cluster", "token", "create", "--kind", "sidecar")
	sidecar, err := process.Start(t.Context(), s.path("released.log"), []string{"DOORWARD_JOIN_TOKEN=" + join.Token}, released, "sidecar",
		"--nodes", s.peer, "--state", s.path("sidecar"), "--http", s.reserveAddress(), "--socket", s.path("socket"))
	s.must(err)
	defer sidecar.Stop()
	s.startSeparateGateway()
	s.createBucket()
	upload := s.pauseUpload("k", sigv4.UnsignedPayload, http.Header{})
	time.Sleep(settleTime)
	if status := upload.finish(); status != http.StatusOK || s.storedSize("k") != len(sent)+1 {
		t.Errorf("status %d, and %d bytes are stored", status, s.storedSize("k"))
	}
}
